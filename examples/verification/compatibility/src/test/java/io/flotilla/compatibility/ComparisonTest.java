package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles a type before and after a change. A change that breaks programs must be reported, and any other must pass.
 */
@Tag("slow")
class ComparisonTest {
    /**
     * A change to the type {@code T}.
     *
     * @param broken part of the message that it must cause; empty if it breaks nothing
     */
    private record Change(String what, String before, String after, String broken) {
        @Override
        public String toString() {
            return what;
        }
    }

    private static final List<Change> CHANGES = List.of(
            new Change("method removed", "class T { public void f() {} }", "class T {}", "gone: T: void f()"),
            new Change(
                    "method narrowed",
                    "class T { public void f() {} }",
                    "class T { protected void f() {} }",
                    "gone: T: void f()"),
            new Change(
                    "method returns another type",
                    "class T { public int f() { return 1; } }",
                    "class T { public long f() { return 1; } }",
                    "gone: T: int f()"),
            new Change(
                    "method is static no longer",
                    "class T { public static void f() {} }",
                    "class T { public void f() {} }",
                    "gone: T: static void f()"),
            new Change(
                    "checked exception added",
                    "class T { public void f() {} }",
                    "class T { public void f() throws java.io.IOException {} }",
                    "gone: T: void f()"),
            new Change(
                    "method may not be overridden",
                    "class T { public void f() {} }",
                    "class T { public final void f() {} }",
                    "new demand: T: must not override f()"),
            new Change(
                    "abstract method added to an interface",
                    "interface T { void f(); }",
                    "interface T { void f(); void g(int i); }",
                    "new demand: T: must implement g(int)"),
            new Change(
                    "abstract method inherited by an interface",
                    "interface T {}",
                    "interface T extends Runnable {}",
                    "new demand: T: must implement run()"),
            new Change(
                    "default method is abstract",
                    "interface T { default void f() {} }",
                    "interface T { void f(); }",
                    "new demand: T: must implement f()"),
            new Change("class made final", "class T {}", "final class T {}", "gone: T: open to subtypes"),
            new Change("class made abstract", "class T {}", "abstract class T {}", "gone: T: new()"),
            new Change(
                    "interface sealed",
                    "interface T {}",
                    "sealed interface T { record A() implements T {} }",
                    "gone: T: open to subtypes"),
            new Change(
                    "permitted type removed",
                    "sealed interface T { record A() implements T {} record B() implements T {} }",
                    "sealed interface T { record A() implements T {} }",
                    "gone: T: permits T$B"),
            new Change("enum constant removed", "enum T { A, B }", "enum T { A }", "gone: T: constant B"),
            new Change(
                    "constant has another value",
                    "class T { public static final int N = 1; }",
                    "class T { public static final int N = 2; }",
                    "gone: T: static final int N = 1"),
            new Change(
                    "supertype removed",
                    "class T implements java.io.Closeable { public void close() {} }",
                    "class T { public void close() {} }",
                    "gone: T: is a java.io.Closeable"),
            new Change("accessor removed", "record T(int a, int b) {}", "record T(int a) {}", "gone: T: int b()"),
            new Change(
                    "component added without the old constructor",
                    "record T(int a) {}",
                    "record T(int a, int b) {}",
                    "gone: T: new(int)"),
            new Change(
                    "type behind a signature changed",
                    "class T { public java.util.List<A> f() { return null; } public static class A { public int n; } }",
                    "class T { public java.util.List<A> f() { return null; } public static class A { int n; } }",
                    "gone: T$A: int n"),
            new Change(
                    "component added with the old constructor",
                    "record T(int a) {}",
                    "record T(int a, int b) { public T(int a) { this(a, 0); } }",
                    ""),
            new Change(
                    "default method added",
                    "interface T { void f(); }",
                    "interface T { void f(); default void g() {} }",
                    ""),
            new Change(
                    "abstract method has a default",
                    "interface T { void f(); }",
                    "interface T { default void f() {} }",
                    ""),
            new Change(
                    "abstract method added where users cannot implement it",
                    "sealed interface T { record A() implements T {} }",
                    "sealed interface T { void f(); record A() implements T { public void f() {} } }",
                    ""),
            new Change(
                    "method moved to a supertype",
                    "class T { public void f() {} }",
                    "class T extends S {} class S { public void f() {} }",
                    ""),
            new Change("enum constant added", "enum T { A }", "enum T { A, B }", ""),
            new Change("class opened", "final class T {}", "class T {}", ""));

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before the tests
    static Path directory;

    @BeforeAll
    static void compileAll() throws IOException {
        compile(directory.resolve("before"), Change::before);
        compile(directory.resolve("after"), Change::after);
    }

    static Stream<Change> changes() {
        return CHANGES.stream();
    }

    @ParameterizedTest
    @MethodSource("changes")
    void changeIsJudged(Change change) throws Exception {
        SortedSet<String> before = lines("before", change);
        SortedSet<String> after = lines("after", change);

        Comparison comparison = Comparison.of(before, after);

        assertThat(Comparison.of(before, before)).isEqualTo(new Comparison(List.of(), new TreeSet<>()));
        if (change.broken().isEmpty()) {
            assertThat(comparison.broken()).isEmpty();
        } else {
            String name = packageOf(change) + ".T";
            assertThat(comparison.broken()).contains(change.broken().replaceAll("\\bT\\b", name));
        }
    }

    private static SortedSet<String> lines(String side, Change change) throws Exception {
        URL[] places = {directory.resolve(side).toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(places, null)) {
            String prefix = packageOf(change) + ".";
            List<Class<?>> roots = List.of(loader.loadClass(prefix + "T"));
            return Signatures.of(Exposure.of(roots, prefix), prefix);
        }
    }

    private static void compile(Path target, Function<Change, String> side) throws IOException {
        Files.createDirectories(target);
        List<JavaFileObject> sources = new ArrayList<>();
        for (Change change : CHANGES) {
            String text = "package " + packageOf(change) + "; public " + side.apply(change);
            URI name = URI.create("string:///" + packageOf(change) + "/T.java");
            sources.add(new SimpleJavaFileObject(name, JavaFileObject.Kind.SOURCE) {
                @Override
                public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                    return text;
                }
            });
        }
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        List<String> options = List.of("-proc:none", "-d", target.toString());
        assertThat(compiler.getTask(null, null, null, options, null, sources).call())
                .as("the changes compile")
                .isTrue();
    }

    private static String packageOf(Change change) {
        return "change" + CHANGES.indexOf(change);
    }
}

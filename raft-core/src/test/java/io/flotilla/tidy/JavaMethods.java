package io.flotilla.tidy;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LineMap;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** Finds the methods and classes of a Java file, with the compiler's own parser. */
final class JavaMethods {
    /**
     * A method or constructor.
     *
     * @param name {@code Class.method}
     * @param firstLine the line of its first annotation, modifier or type
     * @param lastLine the line of its closing brace
     */
    record Method(String name, int firstLine, int lastLine) {}

    /** A class, without the members of its nested classes. Constants and constructors are not counted. */
    record Type(String name, long fields, long methods) {}

    final List<Method> methods = new ArrayList<>();
    final List<Type> types = new ArrayList<>();

    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();
    /** Shared, because each new one opens every jar of the class path in search of compiler plugins. */
    private static final JavaFileManager FILES = COMPILER.getStandardFileManager(null, null, null);

    private static final List<String> OPTIONS = List.of("-proc:none", "--processor-path", "");

    private JavaMethods() {}

    static JavaMethods of(SourceText file) {
        SimpleJavaFileObject source =
                new SimpleJavaFileObject(URI.create("string:///Source.java"), SimpleJavaFileObject.Kind.SOURCE) {
                    @Override
                    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                        return file.text();
                    }
                };
        JavacTask task = (JavacTask) COMPILER.getTask(null, FILES, diagnostic -> {}, OPTIONS, null, List.of(source));
        SourcePositions positions = Trees.instance(task).getSourcePositions();
        JavaMethods found = new JavaMethods();
        try {
            for (CompilationUnitTree unit : task.parse()) {
                new Scanner(unit, positions, found).scan(unit, null);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return found;
    }

    private static final class Scanner extends TreePathScanner<@Nullable Void, @Nullable Void> {
        private final CompilationUnitTree unit;
        private final SourcePositions positions;
        private final JavaMethods found;

        Scanner(CompilationUnitTree unit, SourcePositions positions, JavaMethods found) {
            this.unit = unit;
            this.positions = positions;
            this.found = found;
        }

        @Override
        public @Nullable Void visitClass(ClassTree type, @Nullable Void unused) {
            long fields = type.getMembers().stream()
                    .filter(member -> member instanceof VariableTree field
                            && !field.getModifiers().getFlags().contains(Modifier.STATIC))
                    .count();
            long methods = type.getMembers().stream()
                    .filter(member -> member instanceof MethodTree method && method.getReturnType() != null)
                    .count();
            found.types.add(new Type(type.getSimpleName().toString(), fields, methods));
            return super.visitClass(type, null);
        }

        @Override
        public @Nullable Void visitMethod(MethodTree method, @Nullable Void unused) {
            long end = positions.getEndPosition(unit, method);
            if (end >= 0) {
                LineMap lines = unit.getLineMap();
                long first = lines.getLineNumber(positions.getStartPosition(unit, method));
                long last = lines.getLineNumber(end);
                String owner = getCurrentPath().getParentPath().getLeaf() instanceof ClassTree c
                        ? c.getSimpleName() + "."
                        : "";
                found.methods.add(new Method(owner + method.getName(), (int) first, (int) last));
            }
            return super.visitMethod(method, null);
        }
    }
}

package io.flotilla.compatibility;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A package of the library, read from its sources. The first word of its {@code package-info.java} is the one
 * definition of the API. Within an API package, Javadoc's tag {@code hidden} exempts a declaration that is public only
 * for our other packages.
 */
record LibraryPackage(String name, Path directory, boolean isApi) {
    static final Path ROOT =
            Path.of(System.getProperty("project.basedir", "."), "../../..").normalize();
    static final String PREFIX = "io.flotilla.";

    private static final String SOURCES = "/src/main/java/";
    private static final Pattern FIRST_WORD = Pattern.compile("\\A/\\*\\*[\\s*]*(API|Internal):");
    /** Its groups are the indentation, the name of the declaration, and the parameters of a method. */
    private static final Pattern HIDDEN = Pattern.compile("\\* @hidden\\s+\\*/\\n(?: *@.*\\n)*( *)[^(;={]*?(\\w+)"
            + "(?:\\(([^)]*)\\)|;| =| \\{| extends| implements| permits)");

    /** By name. A package that has sources in two modules is listed once, with the one that describes it. */
    static List<LibraryPackage> all() {
        List<Path> directories = Stream.of("raft-core", "raft-logdb", "raft-transport", "statemachine")
                .flatMap(module -> sourcesBelow(ROOT.resolve(module)).stream())
                .map(source -> source.resolve("..").normalize())
                .distinct()
                .toList();
        List<LibraryPackage> packages = directories.stream()
                .filter(directory -> Files.exists(directory.resolve("package-info.java")))
                .map(LibraryPackage::read)
                .sorted(Comparator.comparing(LibraryPackage::name))
                .toList();
        for (Path directory : directories) {
            if (packages.stream().noneMatch(each -> each.name.equals(nameOf(directory)))) {
                throw new AssertionError(directory + " needs a package-info.java");
            }
        }
        return packages;
    }

    static List<LibraryPackage> api() {
        return all().stream().filter(LibraryPackage::isApi).toList();
    }

    /** The Java files of the main code below a directory. */
    static List<Path> sourcesBelow(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file ->
                            file.toString().contains(SOURCES) && file.toString().endsWith(".java"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String textOf(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static LibraryPackage read(Path directory) {
        Path info = directory.resolve("package-info.java");
        Matcher word = FIRST_WORD.matcher(textOf(info));
        if (!word.find()) {
            throw new AssertionError("the Javadoc of " + info + " must begin with \"API:\" or \"Internal:\"");
        }
        return new LibraryPackage(nameOf(directory), directory, word.group(1).equals("API"));
    }

    private static String nameOf(Path directory) {
        String path = directory.toString();
        return path.substring(path.lastIndexOf(SOURCES) + SOURCES.length()).replace('/', '.');
    }

    boolean isTestKit() {
        return directory.toString().contains("/testkit" + SOURCES);
    }

    /** The signatures of its public types, without the hidden declarations. */
    SortedSet<String> signatures() {
        SortedSet<String> lines = new TreeSet<>();
        for (Path file : sourcesBelow(directory)) {
            if (directory.equals(file.getParent()) && !file.endsWith("package-info.java")) {
                lines.addAll(signaturesOf(file));
            }
        }
        return lines;
    }

    private SortedSet<String> signaturesOf(Path file) {
        List<Class<?>> types = new ArrayList<>();
        addPublic(load(name + "." + String.valueOf(file.getFileName()).replace(".java", "")), types);
        SortedSet<String> lines = Signatures.of(types, PREFIX);
        for (Matcher hidden = HIDDEN.matcher(textOf(file)); hidden.find(); ) {
            if (hidden.group(1).isEmpty()) {
                return new TreeSet<>();
            }
            lines.removeIf(lineOf(hidden).asPredicate());
        }
        return lines;
    }

    /** Matches the signatures of a hidden member, but not its overloads, nor its namesakes at another depth. */
    private static Pattern lineOf(Matcher hidden) {
        String owner = hidden.group(1).length() > 4 ? "^[\\w.]+\\$" : "^[\\w.]+:";
        String parameters = hidden.group(3) == null
                ? "$"
                : Pattern.compile("(\\w+)\\S* \\w+(,|$)")
                        .matcher(hidden.group(3))
                        .results()
                        .map(parameter -> "[^,]*\\b" + parameter.group(1) + "\\b[^,]*")
                        .collect(Collectors.joining(",", "\\(", "\\)"));
        return Pattern.compile(owner + ".* " + hidden.group(2) + parameters);
    }

    private static void addPublic(Class<?> type, List<Class<?>> types) {
        if (Exposure.isPublic(type)) {
            types.add(type);
            Stream.of(type.getDeclaredClasses()).forEach(nested -> addPublic(nested, types));
        }
    }

    private static Class<?> load(String typeName) {
        try {
            return Class.forName(typeName, false, LibraryPackage.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new AssertionError("the module of " + typeName + " is no dependency of these tests", e);
        }
    }
}

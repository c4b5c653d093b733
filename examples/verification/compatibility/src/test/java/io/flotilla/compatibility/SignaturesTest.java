package io.flotilla.compatibility;

import static io.flotilla.compatibility.LibraryPackage.PREFIX;
import static io.flotilla.compatibility.LibraryPackage.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.thrift.KeyValueException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Derives the lists of signatures, the Javadoc's packages and the manual's list from each {@link LibraryPackage}, so
 * that a review sees every change of the API. A commit may remove a signature. If the user docs of the last release
 * show it, the commit also needs an upgrade step in releases.md.
 */
class SignaturesTest {
    private static final String REWRITE = "signatures.rewrite";
    private static final String COMMAND =
            "mvn -B test -Pquick -pl examples/verification/compatibility -am -Dtest=SignaturesTest -D" + REWRITE;
    private static final Pattern OWN_TYPE = Pattern.compile("io\\.flotilla\\.(?!example)[a-z.]*[A-Z]\\w*");

    private static final List<LibraryPackage> API = LibraryPackage.api();
    private static final Set<String> API_TYPES = API.stream()
            .flatMap(each -> each.signatures().stream())
            .map(line -> line.split("[:$]", 2)[0])
            .collect(Collectors.toSet());

    static List<LibraryPackage> apiPackages() {
        return API;
    }

    /** The simulator's types also have members for its own checkers and faults, which name internal types. */
    @ParameterizedTest
    @MethodSource("apiPackages")
    void signaturesAreListed(LibraryPackage api) throws IOException {
        SortedSet<String> lines = api.signatures();
        lines.removeIf(line -> api.isTestKit() && namesInternalType(line));
        assertListed(api.name(), lines);
    }

    /** With the Thrift types that the client exposes or throws. */
    @Test
    void signaturesOfTheKeyValueClientAreListed() throws IOException {
        Path sources = ROOT.resolve("examples/kv/client/src/main/java/io/flotilla/example/kv/client");
        SortedSet<String> lines = new LibraryPackage(KvClient.class.getPackageName(), sources, true).signatures();
        lines.addAll(Signatures.of(Exposure.of(List.of(KvClient.class, KeyValueException.class), PREFIX), PREFIX));
        assertListed("kv_client", lines);
    }

    @Test
    void everyListBelongsToAnApiPackage() throws IOException {
        List<Path> expected = new ArrayList<>(List.of(listOf("kv_client"), listOf("tool")));
        API.forEach(api -> expected.add(listOf(api.name())));
        try (Stream<Path> lists = Files.list(listOf("tool").resolve("..").normalize())) {
            assertThat(lists).isSubsetOf(expected);
        }
    }

    @Test
    void publicTypesExposeNoInternalPackage() {
        assertThat(API.stream().filter(api -> !api.isTestKit()).flatMap(api -> api.signatures().stream()))
                .as("members that need the Javadoc tag @hidden, or another signature")
                .noneMatch(SignaturesTest::namesInternalType);
    }

    @ParameterizedTest
    @ValueSource(strings = {"hello", "counters", "orders", "documents", "ledger", "tenants"})
    void teachingExampleUsesOnlyTheApi(String example) {
        assertThat(sourcesOf(example)).isNotEmpty().noneMatch(SignaturesTest::namesInternalType);
    }

    @Test
    void useOfAnInternalTypeIsDetected() {
        assertThat(sourcesOf("kv")).anyMatch(SignaturesTest::namesInternalType);
    }

    @Test
    void javadocOmitsTheInternalPackages() throws IOException {
        String internal = LibraryPackage.all().stream()
                .filter(each -> !each.isApi())
                .map(LibraryPackage::name)
                .collect(Collectors.joining(":"));
        assertGenerated("pom.xml", "<flotilla.internal.packages>", internal, "</flotilla.internal.packages>");
    }

    @Test
    void manualListsTheApiPackages() throws IOException {
        String list = "\n- The library: " + linksTo(false) + "\n- The test kits: " + linksTo(true) + "\n";
        assertGenerated(
                "raft-core/docs/reference/README.md",
                "<!-- packages: written by SignaturesTest -->",
                list,
                "<!-- end of packages -->");
    }

    private static String linksTo(boolean testKits) {
        return API.stream()
                .filter(api -> api.isTestKit() == testKits)
                .map(api -> "[" + api.name() + "](../../../" + ROOT.relativize(api.directory()) + ")")
                .collect(Collectors.joining(", "));
    }

    /** Omits the demos' drivers, which run the tool in their own process. */
    private static Stream<String> sourcesOf(String example) {
        return LibraryPackage.sourcesBelow(ROOT.resolve("examples").resolve(example)).stream()
                .filter(file -> !file.toString().contains("/demo/"))
                .flatMap(file -> LibraryPackage.textOf(file).lines());
    }

    private static boolean namesInternalType(String line) {
        return !OWN_TYPE.matcher(line).results().map(MatchResult::group).allMatch(API_TYPES::contains);
    }

    private static void assertListed(String name, SortedSet<String> lines) throws IOException {
        Path file = listOf(name);
        if (System.getProperty(REWRITE) != null) {
            Files.write(file, lines);
        }
        Comparison comparison = Comparison.of(new TreeSet<>(Files.readAllLines(file)), lines);

        assertThat(comparison.broken())
                .as("changes that can break programs; if they are meant, this writes them down:%n%s%n", COMMAND)
                .isEmpty();
        assertThat(comparison.added())
                .as("new signatures; if they are meant for users, this writes them down:%n%s%n", COMMAND)
                .isEmpty();
    }

    private static void assertGenerated(String name, String start, String content, String end) throws IOException {
        Path file = ROOT.resolve(name);
        String text = Files.readString(file);
        assertThat(text).containsSubsequence(start, end);
        if (System.getProperty(REWRITE) != null) {
            text = text.substring(0, text.indexOf(start)) + start + content + text.substring(text.indexOf(end));
            Files.writeString(file, text);
        }
        assertThat(text.substring(text.indexOf(start) + start.length(), text.indexOf(end)))
                .as("%s is outdated; this rewrites it:%n%s%n", name, COMMAND)
                .isEqualTo(content);
    }

    static Path listOf(String name) {
        return ROOT.resolve("examples/verification/compatibility/src/test/resources/signatures/" + name + ".txt");
    }
}

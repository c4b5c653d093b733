package io.flotilla.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The files, headings, classes and messages that the pages refer to exist. */
class PagesTest {
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s#]*)(?:#([^)\\s]+))?\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
    /** A type alone or with a member, such as {@code Journal} or {@code Journal.read}. */
    private static final Pattern CLASS = Pattern.compile("`([A-Z][a-z]\\w*)(?:\\.(\\w+))?(?:\\([^`]*\\))?`");
    /** A name with one capital letter may be an ordinary word, so only a name with more must be a declared type. */
    private static final Pattern SURELY_A_TYPE = Pattern.compile("[A-Z][a-z]+(?:[A-Z][a-z]+)+");

    private static final Pattern DECLARATION = Pattern.compile("\\b(?:class|record|interface|enum) ([A-Z]\\w*)");

    /** The rows of a table whose first column quotes the product's messages. */
    private static final Pattern QUOTING_ROWS =
            Pattern.compile("(?m)^\\| (?:The line says|Message|It reports) \\|.*\n.*\n((?:\\|.*\n)+)");
    /** Separates the literal parts of a quotation: a value, a further message, a remark, or an appended argument. */
    private static final Pattern GAP = Pattern.compile("\\.\\.\\.|[;`]|\\(.*\\)|(?<=has no room for)");

    private static final Pattern COMMENT_LINE = Pattern.compile("(?m)^ *(?:/?\\*|//).*");
    private static final Pattern JOINED_LITERALS = Pattern.compile("\"\\s*\\+\\s*\"");

    private static final Path ROOT = Path.of(System.getProperty("project.basedir", "."))
            .toAbsolutePath()
            .resolve("..")
            .normalize();

    @Test
    void everyLinkLeadsSomewhere() throws Exception {
        List<String> broken = new ArrayList<>();
        int links = 0;
        for (SourceText page : pages()) {
            Matcher link = LINK.matcher(page.text());
            while (link.find()) {
                links++;
                Path from = ROOT.resolve(page.path());
                Path to = link.group(1).isEmpty() ? from : from.resolveSibling(link.group(1));
                String heading = link.group(2);
                if (!link.group(1).contains("://")
                        && (!Files.exists(to) || (heading != null && !hasHeading(Files.readString(to), heading)))) {
                    broken.add(page.path() + ": " + link.group());
                }
            }
        }
        assertThat(broken).isEmpty();
        assertThat(links).isPositive();
    }

    @Test
    void everyClassThatIsNamedExistsWithTheMemberThatIsNamed() {
        Map<String, List<SourceText>> files = filesByDeclaredType();
        assertThat(pages().stream()
                        .filter(page -> !page.path().endsWith("coming-from.md")) // it names the types of other systems
                        .flatMap(page -> missingNames(page.text(), files).map(name -> page.path() + ": " + name)))
                .isEmpty();
        assertThat(missingNames(
                        "`Shards.read` `Shards.anything` `Shards.propos` `Codec.anything(x)` `NoSuchType` `Word`",
                        files))
                .containsExactly("`Shards.anything`", "`Shards.propos`", "`Codec.anything(x)`", "`NoSuchType`");
    }

    @Test
    void everyQuotedMessageIsInTheSources() {
        String code = SourceText.under(ROOT).stream()
                .filter(file -> file.isHandwrittenJava() && !file.isTestCode())
                .filter(file -> !file.path().startsWith("examples/"))
                .map(file -> COMMENT_LINE.matcher(file.text()).replaceAll(""))
                .map(text -> JOINED_LITERALS.matcher(text).replaceAll(""))
                .collect(Collectors.joining("\n"));
        List<String> quoted = pages().stream()
                .filter(page -> page.path().startsWith("raft-core/docs/operate/"))
                .flatMap(page -> QUOTING_ROWS.matcher(page.text()).results())
                .flatMap(table -> table.group(1).lines())
                .flatMap(row -> GAP.splitAsStream(row.substring(1, row.indexOf('|', 1))))
                .map(String::strip)
                .toList();

        assertThat(quoted).contains("may have lost or repeated messages");
        assertThat(quoted.stream().filter(part -> !code.contains(part))).isEmpty();
    }

    private static Stream<String> missingNames(String page, Map<String, List<SourceText>> files) {
        return CLASS.matcher(page)
                .results()
                .filter(name -> {
                    List<SourceText> declaring = files.get(name.group(1));
                    if (declaring == null) {
                        // A call may be a function of a script or of another language.
                        return !name.group().endsWith(")`")
                                && SURELY_A_TYPE.matcher(name.group(1)).matches();
                    }
                    Pattern member = Pattern.compile("(?m)^(?!\\s*(/?\\*|//)).*\\b"
                            + Objects.requireNonNullElse(name.group(2), name.group(1)) + "\\b");
                    return !"java".equals(name.group(2))
                            && declaring.stream()
                                    .noneMatch(
                                            file -> member.matcher(file.text()).find());
                })
                .map(MatchResult::group);
    }

    private static Map<String, List<SourceText>> filesByDeclaredType() {
        Map<String, List<SourceText>> files = new TreeMap<>();
        for (SourceText file : SourceText.under(ROOT)) {
            Matcher type = DECLARATION.matcher(file.text());
            while (file.isHandwrittenJava() && type.find()) {
                files.computeIfAbsent(type.group(1), name -> new ArrayList<>()).add(file);
            }
        }
        return files;
    }

    private static List<SourceText> pages() {
        return SourceText.under(ROOT).stream()
                .filter(file -> file.path().endsWith(".md"))
                .collect(Collectors.toList());
    }

    private static boolean hasHeading(String page, String anchor) {
        return HEADING.matcher(page)
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9 _-]", "")
                        .replace(' ', '-'))
                .anyMatch(anchor::equals);
    }
}

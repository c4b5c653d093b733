package io.flotilla.cli;

import static java.util.stream.Collectors.joining;

import io.flotilla.ProblemKind;
import io.flotilla.server.Backup;
import io.flotilla.server.ClusterStatus;
import io.flotilla.server.Inspection;
import io.flotilla.server.RecoveryPlan;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardStatus;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Writes Markdown from the tool's own help, and from the Javadoc of settings, problems and JSON records. */
final class ReferencePages {
    private static final Pattern JAVADOC = Pattern.compile("(?s)/\\*\\*(.*?)\\*/\\s*([^;{/]*)");

    private static final Pattern PAGE = Pattern.compile("`[a-z-]+/([a-z-]+)\\.md(?:#[0-9-]*([a-z-]+))?`");
    private static final Pattern SETTING = Pattern.compile("(`[a-z.]+`(?:(?:,| and) `[a-z.]+`)*): (.*)");

    private ReferencePages() {}

    static String commands() {
        CommandSpec tool = new CommandLine(Flotilla.class).getCommandSpec();
        StringBuilder page = new StringBuilder("\n## Exit codes\n\n| Code | Meaning |\n| --- | --- |\n");
        tool.usageMessage().exitCodeList().forEach((code, meaning) -> page.append(row(code, meaning)));
        List<String> connection =
                rowsOf(Objects.requireNonNull(tool.subcommands().get("groups")));
        page.append("\n## Options of all commands that call a cluster\n").append(optionTable(connection));
        for (Map.Entry<String, CommandLine> each : tool.subcommands().entrySet()) {
            CommandSpec command = each.getValue().getCommandSpec();
            if (command.helpCommand()) {
                continue;
            }
            boolean online = command.userObject() instanceof ClusterAction;
            List<String> own = new ArrayList<>(rowsOf(each.getValue()));
            own.removeIf(row -> online && connection.contains(row));
            page.append("\n## ").append(each.getKey()).append("\n\n");
            page.append(String.join(" ", command.usageMessage().description()).replace("%n", " "));
            page.append(online ? "\n" : " It needs no running cluster.\n").append(optionTable(own));
        }
        return page.toString();
    }

    /** A setting is a comment that starts with its name and a colon. */
    static String settings() throws IOException {
        StringBuilder page = new StringBuilder("\n| Setting | Meaning |\n| --- | --- |\n");
        for (Matcher comment = JAVADOC.matcher(sourceOf(ServerSettings.class)); comment.find(); ) {
            for (String paragraph :
                    markdown(comment.group(1)).replaceFirst(" ?@[a-z]+ .*", "").split(" ?<p>", -1)) {
                Matcher setting = SETTING.matcher(paragraph);
                if (setting.matches()) {
                    page.append(row(setting.group(1), setting.group(2)));
                }
            }
        }
        return page.toString();
    }

    /** Kinds with the same remedy share a row. */
    static String problems() throws IOException {
        Map<String, List<String>> byRemedy = new LinkedHashMap<>();
        String source = sourceOf(ProblemKind.class);
        for (ProblemKind kind : ProblemKind.values()) {
            Matcher remedy = Pattern.compile("Remedy:((?:[^*]|\\*(?!/))*+)\\*/\\s*" + kind + "\\b")
                    .matcher(source);
            if (!remedy.find()) {
                throw new IllegalStateException("the Javadoc of " + kind + " needs a \"Remedy:\"");
            }
            byRemedy.computeIfAbsent(markdown(remedy.group(1)), any -> new ArrayList<>())
                    .add("`" + kind + "`");
        }
        StringBuilder page = new StringBuilder("\n| Kind | Remedy |\n| --- | --- |\n");
        byRemedy.forEach((remedy, kinds) ->
                page.append(row(String.join(", ", kinds), PAGE.matcher(remedy).replaceAll(ReferencePages::link))));
        return page.toString();
    }

    /** The link has the words of the section, or else those of the page. */
    private static String link(MatchResult path) {
        String words = Objects.requireNonNullElse(path.group(2), path.group(1)).replace('-', ' ');
        return "[" + words + "](../" + path.group().replace("`", "") + ")";
    }

    static String json() throws IOException {
        List<Class<?>> records = new ArrayList<>(
                List.of(ClusterStatus.class, ShardStatus.class, Backup.class, Inspection.class, RecoveryPlan.class));
        StringBuilder page = new StringBuilder();
        for (int i = 0; i < records.size(); i++) {
            Class<?> type = records.get(i);
            String comment = commentOf(type);
            page.append("\n## ").append(nameOf(type)).append("\n\n| Field | Type | Meaning |\n| --- | --- | --- |\n");
            for (RecordComponent field : type.getRecordComponents()) {
                Matcher meaning = Pattern.compile("@param " + field.getName() + " (.*?)(?: @[a-z]+ |$)")
                        .matcher(comment);
                if (!meaning.find()) {
                    throw new IllegalStateException(nameOf(type) + " needs a @param for " + field.getName());
                }
                page.append(
                        row("`" + field.getName() + "`", describe(field.getGenericType(), records), meaning.group(1)));
            }
        }
        return page.toString();
    }

    /** Adds a record that it meets to {@code records}. */
    private static String describe(Type generic, List<Class<?>> records) {
        if (generic instanceof ParameterizedType list) {
            return "list of " + describe(list.getActualTypeArguments()[0], records);
        }
        Class<?> type = (Class<?>) generic;
        if (type.isRecord()) {
            if (!records.contains(type)) {
                records.add(type);
            }
            return nameOf(type);
        } else if (type == ProblemKind.class) {
            return "[kind](problems.md)";
        } else if (type.isEnum()) {
            return Stream.of(type.getEnumConstants())
                    .map(value -> "`" + value + "`")
                    .collect(joining(", "));
        }
        return type == String.class ? "text" : type == boolean.class || type == Boolean.class ? "boolean" : "number";
    }

    private static String nameOf(Class<?> type) {
        return type.getName().substring(type.getPackageName().length() + 1).replace('$', '.');
    }

    private static String commentOf(Class<?> type) throws IOException {
        return JAVADOC.matcher(sourceOf(type))
                .results()
                .filter(match -> match.group(2).matches("(?s)(public )?record " + type.getSimpleName() + "\\(.*"))
                .map(match -> markdown(match.group(1)))
                .findFirst()
                .orElse("");
    }

    private static String sourceOf(Class<?> type) throws IOException {
        Class<?> outer = Objects.requireNonNullElse(type.getEnclosingClass(), type);
        String module = outer.getPackageName().replaceFirst("io\\.flotilla\\.?", "");
        return Files.readString(
                Path.of("..", module, "src/main/java", outer.getName().replace('.', '/') + ".java"));
    }

    private static String markdown(String javadoc) {
        return javadoc.replaceAll("(\\h*\n\\h*\\*?\\h*)+", " ")
                .replaceAll("\\{@link (?:[a-z.]+\\.)?#?([^}#]*)#?([^}]*)}", "`$1.$2`")
                .replace(".`", "`")
                .replaceAll("\\{@code ([^}]*)}", "`$1`")
                .strip();
    }

    private static List<String> rowsOf(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        return Stream.<ArgSpec>concat(spec.positionalParameters().stream(), spec.options().stream())
                .filter(argument ->
                        !argument.hidden() && !(argument instanceof OptionSpec option && option.usageHelp()))
                .map(argument -> row(labelOf(argument), meaningOf(argument)))
                .toList();
    }

    private static String labelOf(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return "`" + option.longestName() + (option.arity().max() == 0 ? "" : "=" + option.paramLabel()) + "`";
        }
        return "`" + argument.paramLabel() + (argument.isMultiValue() ? "..." : "") + "`";
    }

    private static String meaningOf(ArgSpec argument) {
        String description = String.join(" ", argument.description());
        return (argument.required() ? "Required. " + description : description).strip();
    }

    private static String optionTable(List<String> rows) {
        return rows.isEmpty() ? "" : "\n| Argument | Meaning |\n| --- | --- |\n" + String.join("", rows);
    }

    private static String row(String... cells) {
        return Stream.of(cells).map(cell -> cell.replace("|", "\\|")).collect(joining(" | ", "| ", " |\n"));
    }
}

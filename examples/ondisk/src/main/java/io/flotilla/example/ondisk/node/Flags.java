package io.flotilla.example.ondisk.node;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Flags as Go's programs have them: {@code -name value}, {@code -name=value}, either with a second dash. What is wrong is said by an {@link IllegalArgumentException}. */
public final class Flags {
    private final Map<String, String> values;

    private Flags(Map<String, String> values) {
        this.values = values;
    }

    /**
     * Reads a command line.
     *
     * @param defaults every flag with its default; empty if it must be given
     */
    public static Flags parse(List<String> arguments, Map<String, String> defaults) {
        Map<String, String> values = new LinkedHashMap<>(defaults);
        for (int i = 0; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            String name = argument.replaceFirst("^--?", "").replaceFirst("(?s)=.*", "");
            if (!argument.startsWith("-") || !defaults.containsKey(name)) {
                throw new IllegalArgumentException("unknown flag \"" + argument + "\"; valid flags: -"
                        + String.join(", -", new TreeSet<>(defaults.keySet())));
            }
            if (argument.contains("=")) {
                values.put(name, argument.substring(argument.indexOf('=') + 1));
            } else if (++i < arguments.size()) {
                values.put(name, arguments.get(i));
            } else {
                throw new IllegalArgumentException("-" + name + " needs a value");
            }
        }
        values.forEach((name, value) -> {
            if (value.isEmpty()) {
                throw new IllegalArgumentException("-" + name + " must be given");
            }
        });
        return new Flags(values);
    }

    /** The value of a flag. */
    public String text(String name) {
        return values.getOrDefault(name, "");
    }

    /** The value of a flag that is a number within {@code [lowest, highest]}. */
    public int number(String name, int lowest, int highest) {
        return number("-" + name, text(name), lowest, highest);
    }

    /** A number within {@code [lowest, highest]}; {@code what} names it in the message if it is none. */
    public static int number(String what, String text, int lowest, int highest) {
        if (text.matches("[0-9]{1,9}")) {
            int number = Integer.parseInt(text);
            if (number >= lowest && number <= highest) {
                return number;
            }
        }
        throw new IllegalArgumentException(
                what + " must be a number within " + lowest + ".." + highest + ", not \"" + text + "\"");
    }
}

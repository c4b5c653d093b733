package io.flotilla.transcript;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A scenario file. Lines that begin with {@code #} are comments. Each directive is followed by {@code ----} and its
 * expected output, up to an empty line.
 */
final class ScenarioFile {
    private static final String SEPARATOR = "----";

    private ScenarioFile() {}

    /**
     * Runs the file.
     *
     * @return the file's text with the actual output
     */
    static String run(Path file) {
        return run(read(file));
    }

    /**
     * Runs these lines.
     *
     * @throws IllegalArgumentException if one is invalid, with the line, the column and the expected text
     */
    static String run(List<String> lines) {
        Scenario scenario = new Scenario();
        StringBuilder result = new StringBuilder();
        boolean answer = false;
        int number = 0;
        for (String line : lines) {
            number++;
            if (answer) {
                answer = !line.isEmpty();
            } else if (line.isEmpty()) {
                if (!result.toString().endsWith("\n\n")) {
                    result.append('\n');
                }
            } else if (line.startsWith("#")) {
                result.append(line).append('\n');
            } else if (line.equals(SEPARATOR)) {
                answer = true;
            } else {
                result.append(line).append('\n').append(SEPARATOR).append('\n');
                try {
                    result.append(scenario.run(line)).append('\n');
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException("line " + number + ", " + e.getMessage(), e);
                }
            }
        }
        return result.toString().stripTrailing() + "\n";
    }

    private static List<String> read(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

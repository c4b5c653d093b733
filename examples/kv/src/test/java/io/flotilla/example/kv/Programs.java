package io.flotilla.example.kv;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The optional programs that tests run. */
public final class Programs {
    private Programs() {}

    /** Returns the path of a program, or skips the test. */
    public static String require(String program) {
        List<Path> found = Arrays.stream((System.getenv().getOrDefault("PATH", "") + ":/usr/sbin").split(":", -1))
                .map(place -> Path.of(place, program))
                .filter(Files::isExecutable)
                .toList();
        assumeTrue(!found.isEmpty(), program + " is not installed");
        return found.get(0).toString();
    }

    /** The command line of a headless browser that reaches only the loopback address. */
    static String[] chromium(Path directory, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                require("chromium"),
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--no-proxy-server",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--user-data-dir=" + directory.resolve("browser")));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add("--no-sandbox");
        }
        command.addAll(List.of(arguments));
        return command.toArray(String[]::new);
    }
}

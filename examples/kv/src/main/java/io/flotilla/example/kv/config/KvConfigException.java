package io.flotilla.example.kv.config;

import java.util.List;

/** Invalid settings. Lists every problem found. */
public final class KvConfigException extends Exception {
    private final List<String> problems;

    public KvConfigException(List<String> problems) {
        super(String.join("\n", problems));
        this.problems = List.copyOf(problems);
    }

    public List<String> problems() {
        return problems;
    }
}

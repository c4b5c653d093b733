package io.flotilla.server.settings;

import io.flotilla.FlotillaException;
import java.util.Collection;
import java.util.List;

/** The cause of an error that concerns certain settings. The starter reports the origins of their values. */
public final class InvalidSettings extends Exception {
    private final List<String> names;

    private InvalidSettings(List<String> names) {
        super(names.toString(), null, false, false);
        this.names = names;
    }

    /** @param names as a settings file has them */
    public static FlotillaException error(String message, Collection<String> names) {
        return new FlotillaException.InvalidRequest(message, new InvalidSettings(List.copyOf(names)));
    }

    /** The settings that an error concerns; empty if it carries none. */
    public static List<String> of(FlotillaException error) {
        return error.getCause() instanceof InvalidSettings cause ? cause.names : List.of();
    }
}

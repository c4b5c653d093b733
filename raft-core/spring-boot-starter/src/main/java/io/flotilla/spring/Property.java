package io.flotilla.spring;

import io.flotilla.FlotillaException;
import java.util.List;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionException;

/**
 * A property that the application has set.
 *
 * @param name as the application has spelled it, with the prefix
 * @param text with its placeholders resolved. The items of a list are joined with commas
 * @param origin its file and line, or its variable
 */
record Property(String name, String text, String origin) {
    /** Converts a text that is not empty, as Spring Boot does for its own properties. */
    <T> T convert(String value, Class<T> type, String remedy) {
        try {
            T converted = ApplicationConversionService.getSharedInstance().convert(value, type);
            if (converted != null) {
                return converted;
            }
        } catch (ConversionException e) {
            // its message names only Java types
        }
        throw refused(remedy);
    }

    boolean flag() {
        return convert(text, Boolean.class, "it must be true or false");
    }

    int number(int least, int most) {
        String remedy = "it must be a whole number within " + least + ".." + most;
        int number = convert(text, Integer.class, remedy);
        if (number < least || number > most) {
            throw refused(remedy);
        }
        return number;
    }

    /** As {@link #invalid}, and quotes the value. */
    StartFailure refused(String remedy) {
        return invalid(remedy + ", not " + text);
    }

    StartFailure invalid(String problem) {
        return new StartFailure(new FlotillaException.InvalidRequest(name + ": " + problem), List.of(describe()));
    }

    String describe() {
        return "Origin of " + name + ": " + origin;
    }
}

package io.flotilla.json;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives a record's component, a record or an enum constant its name in JSON. Add it when you rename one, so that stored
 * values and older builds still match.
 *
 * <pre>{@code
 * record Customer(@StoredAs("adress") String address) {}
 * }</pre>
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.RECORD_COMPONENT, ElementType.TYPE, ElementType.FIELD})
public @interface StoredAs {
    /** The name in JSON. */
    String value();
}

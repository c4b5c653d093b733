package io.flotilla.json;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the fields that an entity's record no longer has. Their stored values are then dropped. Without it, such a
 * field could be one that was renamed, or one of a later build. It has no effect on the codecs of {@link JsonCodecs}.
 *
 * <pre>
 * &#64;Removed("fax")
 * record Customer(String email) {}
 * </pre>
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Removed {
    /** The names of those fields in JSON. */
    String[] value();
}

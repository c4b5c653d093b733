package io.flotilla.entities;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names an {@link Entity}. The name and a slash precede its ids in routing keys, and its index terms. So the name is
 * stored, and must never change.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Kind {
    /** 1 to 64 ASCII letters, digits, dots, underscores or hyphens. */
    String value();
}

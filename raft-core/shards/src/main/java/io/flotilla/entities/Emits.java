package io.flotilla.entities;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the events of an {@link Entity} whose records are not nested in it, as in {@code @Emits(Placed.class)}. A
 * call that emits an undeclared event fails.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Emits {
    Class<? extends Event>[] value();
}

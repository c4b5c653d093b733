/**
 * API: immutable host, engine and group settings, validated individually and against each other when they are built.
 */
@NullMarked
package io.flotilla.config;

import org.jspecify.annotations.NullMarked;

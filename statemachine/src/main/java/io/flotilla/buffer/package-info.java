/**
 * Internal: an implementation of Agrona's buffer interface on the JDK's public API. Agrona's own buffers need a JVM
 * flag.
 */
@NullMarked
package io.flotilla.buffer;

import org.jspecify.annotations.NullMarked;

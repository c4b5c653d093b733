/**
 * API: writes a sharded service as ordinary Java; see {@link io.flotilla.entities.Entity}. It needs {@code
 * flotilla-json}.
 */
@NullMarked
package io.flotilla.entities;

import org.jspecify.annotations.NullMarked;

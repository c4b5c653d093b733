/** Internal: threads, pools, and the default clock, random source and directory lock. */
@NullMarked
package io.flotilla.engine.runtime;

import org.jspecify.annotations.NullMarked;

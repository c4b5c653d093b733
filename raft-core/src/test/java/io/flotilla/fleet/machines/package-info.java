/** Tests of how hosts run state machines, including slow and failing ones. */
@NullMarked
package io.flotilla.fleet.machines;

import org.jspecify.annotations.NullMarked;

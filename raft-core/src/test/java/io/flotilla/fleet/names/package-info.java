/** Groups by name. */
@NullMarked
package io.flotilla.fleet.names;

import org.jspecify.annotations.NullMarked;

/** Tests of overload and memory limits. */
@NullMarked
package io.flotilla.fleet.load;

import org.jspecify.annotations.NullMarked;

/** Tests of configuring, observing and closing hosts, and of their failures. */
@NullMarked
package io.flotilla.fleet.hosts;

import org.jspecify.annotations.NullMarked;

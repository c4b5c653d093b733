/** Tests of elections, pulses and hibernation. */
@NullMarked
package io.flotilla.fleet.elections;

import org.jspecify.annotations.NullMarked;

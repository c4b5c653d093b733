/** Internal: suspends the timers of idle groups, and paces elections, so that a host can run very many groups. */
@NullMarked
package io.flotilla.engine.hibernation;

import org.jspecify.annotations.NullMarked;

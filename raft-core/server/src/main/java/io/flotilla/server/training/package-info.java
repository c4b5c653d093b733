/** Internal: the runs from which {@code flotilla-java} makes the JDK's AOT cache. */
@NullMarked
package io.flotilla.server.training;

import org.jspecify.annotations.NullMarked;

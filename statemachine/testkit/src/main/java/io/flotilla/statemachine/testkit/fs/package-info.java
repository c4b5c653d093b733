/** Internal: a file system in memory that loses unsynced data, for state machines that use {@code java.nio}. */
@NullMarked
package io.flotilla.statemachine.testkit.fs;

import org.jspecify.annotations.NullMarked;

/**
 * Internal: the files of a {@link io.flotilla.statemachine.DirectoryStateMachine}, and their form as a byte stream.
 * Only {@code java.nio} is used, so that tests can supply a file system that loses unsynced data.
 */
@NullMarked
package io.flotilla.statemachine.directory;

import org.jspecify.annotations.NullMarked;

/**
 * Internal: the files of a {@link io.flotilla.statemachine.DirectoryStateMachine}, and their form as a byte stream.
 * It also has the locks, syncs and permissions of files for all modules.
 * Only {@code java.nio} is used, so that tests can supply a file system that loses unsynced data.
 */
@NullMarked
package io.flotilla.statemachine.directory;

import org.jspecify.annotations.NullMarked;

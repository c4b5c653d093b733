/**
 * A replicated store of Thrift records. {@code OnDisk} is the entry point, {@code OnDiskRaft} the service and {@code
 * AttributeMachine} the state machine.
 */
@NullMarked
package io.flotilla.example.ondisk;

import org.jspecify.annotations.NullMarked;

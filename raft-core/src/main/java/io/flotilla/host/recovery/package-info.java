/**
 * Internal: ways back for local replicas that have failed: honouring their removal, and rebuilding them from their
 * group.
 */
@NullMarked
package io.flotilla.host.recovery;

import org.jspecify.annotations.NullMarked;

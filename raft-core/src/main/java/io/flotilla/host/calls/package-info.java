/** Internal: accepts and retries a host's requests: proposals, sessions, group calls and host calls. */
@NullMarked
package io.flotilla.host.calls;

import org.jspecify.annotations.NullMarked;

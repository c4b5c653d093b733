/** Internal: reports a host's health, to its log, its callers and its peers. */
@NullMarked
package io.flotilla.host.monitor;

import org.jspecify.annotations.NullMarked;

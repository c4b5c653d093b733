/** Internal: creates groups, and keeps an id from being bootstrapped twice. */
@NullMarked
package io.flotilla.host.bootstrap;

import org.jspecify.annotations.NullMarked;

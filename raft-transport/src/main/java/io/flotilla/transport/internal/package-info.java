/** Internal: certificates and the budget of direct memory, for the transport and the key-value store's servers. */
@NullMarked
package io.flotilla.transport.internal;

import org.jspecify.annotations.NullMarked;

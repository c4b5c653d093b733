/** Internal: balances leaders over hosts, without a metadata group. */
@NullMarked
package io.flotilla.host.balance;

import org.jspecify.annotations.NullMarked;

/** A sharded ledger on the public API. Each book of accounts is one Raft group. Start at {@code Ledger}. */
@NullMarked
package io.flotilla.example.ledger;

import org.jspecify.annotations.NullMarked;

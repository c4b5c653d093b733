/** A service that gains a command while it runs, as the manual shows it. It uses the ledger's harness for processes. */
@NullMarked
package io.flotilla.example.ledger.upgrade;

import org.jspecify.annotations.NullMarked;

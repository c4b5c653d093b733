/** Tests of the ledger service. */
@NullMarked
package io.flotilla.example.ledger;

import org.jspecify.annotations.NullMarked;

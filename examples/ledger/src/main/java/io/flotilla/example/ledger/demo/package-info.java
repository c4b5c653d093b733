/** Runs the ledger as five processes under load and faults, and audits the result. */
@NullMarked
package io.flotilla.example.ledger.demo;

import org.jspecify.annotations.NullMarked;

/** Tests of the demo and its audit. */
@NullMarked
package io.flotilla.example.ledger.demo;

import org.jspecify.annotations.NullMarked;

/** The clients and checks for transactions, TTLs, locks and watches. */
@NullMarked
package io.flotilla.example.chaos.coordination;

import org.jspecify.annotations.NullMarked;

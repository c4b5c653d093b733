/** An orders service on shards, with expiry, a feed, search by customer, and stock under other keys. */
@NullMarked
package io.flotilla.example.orders;

import org.jspecify.annotations.NullMarked;

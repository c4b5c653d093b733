/** An asynchronous Java client of the key-value store. Start with {@link io.flotilla.example.kv.client.KvClient}. */
@NullMarked
package io.flotilla.example.kv.client;

import org.jspecify.annotations.NullMarked;

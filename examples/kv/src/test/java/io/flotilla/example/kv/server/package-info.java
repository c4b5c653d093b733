/** Tests of the connection handling of both servers. */
@NullMarked
package io.flotilla.example.kv.server;

import org.jspecify.annotations.NullMarked;

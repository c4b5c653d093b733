/**
 * Connection handling shared by the HTTP and Thrift servers: listener, connection limit, timeouts, chunked output and
 * TLS. Each connection serves one request at a time, and nothing blocks an event loop.
 */
@NullMarked
package io.flotilla.example.kv.server;

import org.jspecify.annotations.NullMarked;

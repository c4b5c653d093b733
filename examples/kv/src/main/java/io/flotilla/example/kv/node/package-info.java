/** Runs a node on a {@code NodeHost}: replica life cycle, joining, readiness and the service implementation. */
@NullMarked
package io.flotilla.example.kv.node;

import org.jspecify.annotations.NullMarked;

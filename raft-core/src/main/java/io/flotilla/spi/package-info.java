/**
 * API: service provider interfaces for the engine's dependencies: log store, transport, clock and threads. Tests and
 * the simulator inject their own implementations.
 */
@NullMarked
package io.flotilla.spi;

import org.jspecify.annotations.NullMarked;

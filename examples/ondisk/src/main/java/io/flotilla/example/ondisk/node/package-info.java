/**
 * Code shared by the programs of this module: start-up ({@code Program}, {@code Flags}), replicas ({@code DiskNode}),
 * state machine storage ({@code DiskMap}) and the HTTP server ({@code HttpFront}).
 */
@NullMarked
package io.flotilla.example.ondisk.node;

import org.jspecify.annotations.NullMarked;

/**
 * Value types shared by all layers: entry blocks, messages, memberships and log writes. The values are immutable and
 * use no threads or I/O.
 */
@NullMarked
package io.flotilla.model;

import org.jspecify.annotations.NullMarked;

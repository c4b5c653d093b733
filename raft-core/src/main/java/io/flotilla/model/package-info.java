/**
 * API: value types shared by all layers: entry blocks, messages, memberships and log writes. They use no threads or
 * I/O. Most are immutable; the others, such as {@code Update} and {@code MemoryBudget}, say who may change them.
 */
@NullMarked
package io.flotilla.model;

import org.jspecify.annotations.NullMarked;

/**
 * Internal: the values that the engine's layers share, such as messages and the kinds of entries. They use no threads
 * or I/O. Most are immutable; the others, such as {@code Update} and {@code MemoryBudget}, say who may change them.
 */
@NullMarked
package io.flotilla.model.internal;

import org.jspecify.annotations.NullMarked;

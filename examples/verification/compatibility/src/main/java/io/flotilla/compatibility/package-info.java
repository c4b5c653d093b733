/**
 * Tests that the current code supports the signatures, settings and data of every release. The key-value store's tests
 * are in {@code io.flotilla.example.kv}. Files named after a release are never changed.
 */
@NullMarked
package io.flotilla.compatibility;

import org.jspecify.annotations.NullMarked;

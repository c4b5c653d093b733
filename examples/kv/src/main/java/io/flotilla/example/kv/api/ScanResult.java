package io.flotilla.example.kv.api;

import io.flotilla.example.kv.store.KvPage;
import org.jspecify.annotations.Nullable;

/**
 * One page of a scan.
 *
 * @param cursor a watch from it gets every change after the page was read; null if watches are not available
 */
public record ScanResult(KvPage page, @Nullable String cursor) {}

package io.flotilla.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;

/** A planted mistake: one written row in ten keeps its old value among the recent rows. */
final class StaleRows extends RecentRows {
    private final AtomicInteger rows = new AtomicInteger();

    StaleRows(long capacityBytes) {
        super(capacityBytes);
    }

    @Override
    void replace(Owner owner, ChangedRows.Row row, long version) {
        if (rows.incrementAndGet() % 10 != 0) {
            super.replace(owner, row, version);
        }
    }
}

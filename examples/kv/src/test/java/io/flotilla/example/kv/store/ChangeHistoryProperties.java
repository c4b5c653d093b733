package io.flotilla.example.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** Compares the history with a plain list of changes. */
class ChangeHistoryProperties {
    @Property(tries = 300)
    void readsAreCompleteOrReportAGap(
            @ForAll @Size(max = 40) List<@IntRange(max = 5) Integer> commandSizes,
            @ForAll @IntRange(max = 20_000) int budget,
            @ForAll @IntRange(max = 40) int start,
            @ForAll @IntRange(max = 600) int limit) {
        ChangeHistory history = new ChangeHistory();
        history.setMaxBytes(budget);
        ChangeHistory.Group group = history.ofReplica(0);
        group.reset(0, 0);
        List<Change> all = new ArrayList<>();
        int last = commandSizes.size();
        for (int applied = 0; applied < last; applied += 3) {
            int before = all.size();
            int end = Math.min(last, applied + 3);
            for (int index = applied + 1; index <= end; index++) {
                for (int i = 0; i < commandSizes.get(index - 1); i++) {
                    all.add(new Change(new byte[] {(byte) (i % 2), (byte) i}, null, index));
                }
            }
            group.append(applied, new Changes(all.subList(before, all.size()), end));
            assertThat(history.bytes()).isLessThanOrEqualTo(budget);
        }
        KeyFilter filter = new KeyFilter(new byte[1], false);
        List<Change> read = new ArrayList<>();
        for (long position = start; position < last; ) {
            Changes changes = group.read(position, Long.MAX_VALUE, filter, limit);
            if (changes == null) {
                assertThat(new Changes(all, 0).bytes() + 128 * last)
                        .as("a gap needs an eviction")
                        .isGreaterThan(budget);
                return;
            }
            assertThat(changes.through()).isGreaterThan(position);
            assertThat(changes.bytes() <= limit
                            || changes.list().stream()
                                            .map(Change::revision)
                                            .distinct()
                                            .count()
                                    == 1)
                    .isTrue();
            read.addAll(changes.list());
            position = changes.through();
        }
        assertThat(read)
                .isEqualTo(all.stream()
                        .filter(change -> change.revision() > start && change.key()[0] == 0)
                        .toList());
    }
}

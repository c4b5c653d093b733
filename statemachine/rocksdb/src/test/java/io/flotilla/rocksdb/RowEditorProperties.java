package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class RowEditorProperties {
    /** Some values are so large that the log of writes overflows. A length of -1 stands for a deletion. */
    @Property(tries = 50)
    void rollbacksAndEarlierBatchesKeepTheirRows(@ForAll long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Map<ChangedRows, Map<Byte, Integer>> committed = new HashMap<>();
        Map<Byte, Integer> model = new TreeMap<>();
        ChangedRows rows = ChangedRows.NONE;
        for (int batch = 0; batch < 5; batch++) {
            RowEditor editor = new RowEditor(rows);
            Map<Byte, Integer> saved = new TreeMap<>(model);
            for (int step = 0; step < 200; step++) {
                int choice = random.nextInt(20);
                if (choice < 3) {
                    editor.setSavepoint();
                    saved = new TreeMap<>(model);
                } else if (choice == 3) {
                    editor.rollbackToSavepoint();
                    model = new TreeMap<>(saved);
                } else {
                    byte key = (byte) random.nextInt(100);
                    int length = random.nextInt(-1, choice == 4 ? 100_000 : 9);
                    editor.write(KeySpace.WHOLE.stored(new byte[] {key}), length < 0 ? null : new byte[length]);
                    model.put(key, length);
                }
                check(editor.rows(), model);
            }
            rows = editor.rows();
            committed.put(rows, new TreeMap<>(model));
        }
        committed.forEach(RowEditorProperties::check);
    }

    private static void check(ChangedRows rows, Map<Byte, Integer> model) {
        List<Map.Entry<Byte, Integer>> found = new ArrayList<>();
        rows.activeRows().forEach(row -> found.add(Map.entry(row.key[1], row.value == null ? -1 : row.value.length)));
        assertThat(found).isEqualTo(List.copyOf(model.entrySet()));
        assertThat(rows.count()).isEqualTo(model.size());
    }
}

package io.flotilla.logdb.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.workload.RandomBatches;
import io.flotilla.logdb.workload.StoreSeeds;
import io.flotilla.logdb.workload.StoreText;
import io.flotilla.model.HardState;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.testkit.Logs;
import java.util.NavigableMap;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.statistics.Statistics;

/**
 * After a random history, one corruption is applied to the store. Opening and reading it must either report the
 * corruption or return exactly the saved data: never other entries, and never a shorter log. Missing data is detected
 * on open, before a replica can vote.
 */
@Tag("slow")
class DamageProperties {
    private static final int MAX_BATCHES = 60;

    /** Tried one after another on the same history. */
    private static final int HARMS = 40;

    private static final String NOTICED = "corrupt or foreign: ";
    private static final ReplicaKey VOTER = new ReplicaKey(77, 1);
    private static final ReplicaKey LONG = new ReplicaKey(78, 1);
    private static final long VOTERS_WRITES = 1_000_000;

    @Property(tries = 200, shrinking = ShrinkingMode.OFF)
    void damageIsDetectedOrHarmless(@ForAll long drawn) {
        StoreSeeds.run(DamageProperties.class, drawn, seed -> {
            Random random = new Random(seed);
            InMemoryOrderedStore store = new InMemoryOrderedStore();
            Damage damage = new Damage(random, live(random, store));
            String sound = read(store);
            NavigableMap<byte[], byte[]> content = Damage.copyOf(store.content());
            for (int i = 0; i < HARMS; i++) {
                store.content().clear();
                store.content().putAll(content);
                Damage.Kind kind = Damage.Kind.any(random);
                String where = damage.inflict(kind, store.content());
                String found = readOrError(store);
                Statistics.label(kind.toString()).collect(found.equals(sound) ? "does not matter" : "noticed");
                if (!found.equals(sound)) {
                    assertThat(found).as("%s %s", kind, where).startsWith(NOTICED);
                }
                if (store.content().size() < content.size()) {
                    String part = kind == Damage.Kind.PART_LOST ? "continuation" : "";
                    assertThatThrownBy(() -> open(store), "%s %s", kind, where)
                            .isInstanceOfSatisfying(LogDbException.class, DamageProperties::isAboutTheStore)
                            .hasMessageContaining(part);
                }
            }
        });
    }

    @Property(tries = 80, shrinking = ShrinkingMode.OFF)
    void inconsistentStoreIsRefusedDespiteValidChecksums(@ForAll long drawn) {
        StoreSeeds.run(DamageProperties.class, drawn, seed -> {
            Random random = new Random(seed);
            InMemoryOrderedStore store = new InMemoryOrderedStore();
            live(random, store);
            byte[] newest = new byte[JournalLayout.STATE_KEY_LENGTH];
            JournalLayout.stateKey(new ByteView(newest), VOTER.groupId(), VOTER.replicaId());
            NavigableMap<byte[], byte[]> content = Damage.copyOf(store.content());
            for (int i = 0; i < HARMS; i++) {
                store.content().clear();
                store.content().putAll(content);
                String what = new Forgery(random, store.content()).commit(newest);
                assertThatThrownBy(() -> open(store), what)
                        .isInstanceOfSatisfying(LogDbException.class, DamageProperties::isAboutTheStore);
            }
        });
    }

    /**
     * Saves some batches, then a vote, and sometimes a final chunk of several values. Returns the store's contents
     * halfway through.
     */
    private static NavigableMap<byte[], byte[]> live(Random random, InMemoryOrderedStore store) throws LogDbException {
        RandomBatches batches = new RandomBatches(random);
        int count = 2 + random.nextInt(MAX_BATCHES);
        NavigableMap<byte[], byte[]> middle = store.content();
        try (LogDb db = new JournalLogDb(store, new Compactor.Effort(0, 3_000), () -> {})) {
            for (int i = 0; i < count; i++) {
                db.save(batches.next());
                if (i == count / 2) {
                    middle = Damage.copyOf(store.content());
                }
            }
            db.save(Logs.batch(
                    Logs.append(VOTER, VOTERS_WRITES, Logs.block(VOTER, 1, 3, 1)),
                    Logs.state(VOTER, VOTERS_WRITES + 1, new HardState(2, 1, 0))));
            if (random.nextInt(4) == 0) {
                db.save(Logs.batch(Logs.append(LONG, 1, Logs.large(LONG, 1, 1, 2 * JournalLayout.MAX_VALUE_LENGTH))));
            }
        }
        return middle;
    }

    private static LogDb open(InMemoryOrderedStore store) throws LogDbException {
        return new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> {});
    }

    private static String read(InMemoryOrderedStore store) throws LogDbException {
        try (LogDb db = open(store)) {
            return StoreText.of(db);
        }
    }

    private static String readOrError(InMemoryOrderedStore store) {
        try {
            return read(store);
        } catch (LogDbException e) {
            isAboutTheStore(e);
            return NOTICED + e.getMessage();
        }
    }

    private static void isAboutTheStore(LogDbException e) {
        assertThat(e.reason()).isIn(Reason.CORRUPT, Reason.FOREIGN);
    }
}

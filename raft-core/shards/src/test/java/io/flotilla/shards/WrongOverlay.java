package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Misleads the leader while it prepares. The leader forgets pending recordings, keeps some that never reach the log,
 * and reads rows that are old or missing. None of that may break an invariant.
 */
final class WrongOverlay implements ObservedMachine.AroundPreparing {
    /** The chance of each deception, in percent. */
    int percent;
    /** Gets each command before it is prepared, and each entry that replaces one. */
    BiConsumer<Long, byte[]> onCommand = (group, command) -> {};

    private long lastTicket;
    private final SplittableRandom random;
    private final EntityMistake mistake;
    private final Map<ByteBuffer, byte[]> oldValues = new HashMap<>();

    WrongOverlay(SplittableRandom random, EntityMistake mistake) {
        this.random = random;
        this.mistake = mistake;
    }

    @Override
    public void prepare(long group, Preparation batch, ReadView store, ObservedMachine.Prepare prepare)
            throws Exception {
        prepare.run(new Batch(group, batch), new Rows(store));
    }

    private boolean deceives() {
        return random.nextInt(100) < percent;
    }

    private final class Batch implements Preparation {
        private final long group;
        private final Preparation right;

        Batch(long group, Preparation right) {
            this.group = group;
            this.right = right;
        }

        @Override
        public long term() {
            return right.term();
        }

        @Override
        public long timeMs() {
            return right.timeMs() + (deceives() ? 5_000 : 0);
        }

        @Override
        public long oldestTicket() {
            return mistake == EntityMistake.NO_OVERLAY || deceives() ? NO_TICKET : right.oldestTicket();
        }

        @Override
        public boolean next() {
            boolean more = right.next();
            if (more) {
                onCommand.accept(group, new Wire.Reader(right.command()).rest());
                byte[] spoiled = mistake.spoilUnprepared(new Wire.Reader(right.command()));
                if (spoiled != null) {
                    right.replace(spoiled, lastTicket, 0);
                }
            }
            return more;
        }

        @Override
        public ByteBuffer command() {
            return right.command();
        }

        @Override
        public @Nullable Position position() {
            return right.position();
        }

        @Override
        public void replace(byte[] command, long ticket, long heldBytes) {
            lastTicket = ticket;
            onCommand.accept(group, command);
            if (!deceives()) {
                right.replace(mistake.spoil(command), ticket, heldBytes);
            }
        }
    }

    /**
     * The state and the totals stay right, because the leader's relays and status share what it decodes of those. So do
     * the timers and their index: the leader reads those from its applied state, and replay trusts their order.
     */
    private final class Rows implements ReadView {
        private final ReadView right;

        Rows(ReadView right) {
            this.right = right;
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            byte[] value = right.get(key);
            if (!RowKeys.hasHash(key) || (HiddenKeys.isHidden(key) && HiddenKeys.kind(key) == HiddenKeys.TIMER)) {
                return value;
            } else if (deceives()) {
                return random.nextBoolean() ? null : oldValues.get(ByteBuffer.wrap(key));
            } else if (value != null && !HiddenKeys.isHidden(key) && random.nextInt(4) == 0) {
                oldValues.put(ByteBuffer.wrap(key), value);
            }
            return value;
        }

        @Override
        public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
            return right.scan(from, to, limit);
        }

        @Override
        public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
            boolean isOfOneKey = RowKeys.hasHash(from);
            right.scan(from, to, (key, value) -> (isOfOneKey && deceives()) || visitor.visit(key, value));
        }
    }
}

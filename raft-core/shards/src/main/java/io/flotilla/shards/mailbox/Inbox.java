package io.flotilla.shards.mailbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Delivery.Verdict;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.Calls;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.Scope;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link Delivery} in the receiving group.
 *
 * <p><b>Exactly once.</b>
 *
 * <ol>
 *   <li>The receiver stores a receipt with each message, in the same entry. The receipt moves with its key, and gives a
 *       repetition the first verdict.
 *   <li>Only a release record deletes a receipt, and a relay sends only stored release records. So a linearizable
 *       read of the sender that begins after the deletion does not find the message pending.
 *   <li>A relay notes the {@link Receiver} before that read, and sends only to the hashes that it served. So an attempt
 *       that still has the message has noted a fence from before the deletion, or a group from before the key came.
 *   <li>Each entry that deletes receipts raises the fence, and logs their fingerprints. A message waits if its
 *       fingerprint was logged after the fence of its attempt. A false match only costs another attempt.
 *   <li>The {@link ReleaseLog} loses a fingerprint only in an entry that raises its start past it. An attempt that has
 *       noted a fence below the start is refused. So is one from before this group became the target of a move or was
 *       reconciled, because the receipt may have been deleted in another group.
 *   <li>A clock only chooses when the start rises. A start that rises early refuses more attempts, and the relay
 *       repeats each with a new fence and a new read. So time decides progress, and never safety.
 *   <li>An attempt that {@linkplain Delivery#join joins} several reads has the lowest of their fences, so rules 4 and 5
 *       stop all that they would stop in its parts. Its messages precede its release records, so each finds the receipt
 * that       the same entry deletes.
 * </ol>
 *
 * <p><b>Order.</b> For each pair of keys, an attempt starts at the oldest pending message that the receiver is not
 * known to have taken. The receiver takes no message of a pair after one that waits.
 */
public final class Inbox {
    private static final int MAX_REASON_CHARS = 300;

    private final Calls updates;
    private final Scope scope;
    private final Delivery attempt;
    private final ReleaseLog log;
    /** The group's fence before this entry. */
    private final long fence;

    private final Set<ByteBuffer> waitingPairs = new HashSet<>();
    private final ByteBuffer released;
    /** The attempt's fingerprints that were logged after its fence; null until a message needs them. */
    private @Nullable Set<Integer> releasedSince;

    private Inbox(Calls updates, Scope scope, Delivery attempt, long fence) {
        this.updates = updates;
        this.scope = scope;
        this.attempt = attempt;
        this.log = new ReleaseLog(scope.store, scope.hidden, scope.state.isFormat4());
        this.fence = fence;
        this.released = ByteBuffer.allocate(attempt.items().size() * Integer.BYTES);
    }

    public static Delivery.Answer apply(Calls updates, Scope scope, Delivery attempt) {
        long startMs = updates.watch().nowMs();
        HiddenTotals before = HiddenTotals.read(scope.store);
        Inbox inbox = new Inbox(updates, scope, attempt, before.fence);
        boolean current = Opcode.DELIVER.isEnabledIn(scope.state)
                && scope.repairs() == scope.state.reconciledRepairs
                && mayTake(attempt, scope.replica.group(), scope.repairs(), before)
                && attempt.fence() >= inbox.log.start(before.fence);
        List<Verdict> verdicts = new ArrayList<>();
        for (Delivery.Item item : attempt.items()) {
            // A release writes little, and must not wait behind messages that fill every entry.
            boolean fits = item.kind() == Delivery.Kind.RELEASE || scope.store.hasCapacity();
            verdicts.add(current && fits ? inbox.take(item, verdicts.size()) : Verdict.WAIT);
        }
        return new Delivery.Answer(
                Receiver.of(scope.state, scope.repairs(), inbox.logReleases(), scope.entry.applicationVersion()),
                verdicts,
                updates.watch().nowMs() - startMs,
                Delivery.Answer.UNKNOWN);
    }

    /** Whether an attempt is for this group, and has noted a fence that the totals allow. */
    public static boolean mayTake(Delivery attempt, long group, int repairs, HiddenTotals totals) {
        return attempt.group() == group
                && attempt.repairs() == repairs
                && attempt.fence() <= totals.fence
                && attempt.fence() >= totals.horizon;
    }

    /** The row of an item's receipt, given the hash of its receiver. */
    public static byte[] receiptOf(Delivery.Item item, long hash) {
        return HiddenKeys.row(hash, item.to(), HiddenKeys.RECEIPT, item.id().toBytes());
    }

    private Verdict take(Delivery.Item item, int position) {
        long hash = RowKeys.hash(item.to());
        if (!scope.state.owns(hash)) {
            return Verdict.WAIT;
        }
        byte[] row = receiptOf(item, hash);
        byte[] receipt = scope.store.get(row);
        if (item.kind() == Delivery.Kind.RELEASE) {
            if (receipt != null) {
                scope.hidden.remove(row, receipt);
            }
            // A skipped message has no receipt, and a late attempt must not apply it after its release.
            if (receipt != null || scope.state.isFormat5()) {
                released.putInt(item.id().fingerprint());
            }
            return Verdict.DONE;
        } else if (receipt != null) {
            return new Verdict(true, new String(receipt, UTF_8));
        } else if (item.version() > scope.entry.applicationVersion()
                || (item.kind() == Delivery.Kind.UNDECODABLE && scope.state.recordsCalls) // only its own leader decides
                || wasReleased(item.id())
                || (!waitingPairs.isEmpty() && waitingPairs.contains(pairOf(item)))) {
            waitingPairs.add(pairOf(item));
            return Verdict.WAIT;
        }
        scope.nextRevision();
        Verdict verdict = item.kind() == Delivery.Kind.MESSAGE
                ? updates.receive(scope, hash, item, position)
                : Verdict.refused("it cannot be decoded: " + new String(item.payload(), UTF_8));
        if (!verdict.taken()) {
            waitingPairs.add(pairOf(item));
            return verdict;
        }
        String refusal = verdict.refusal();
        byte[] stored = refusal.substring(0, Math.min(refusal.length(), MAX_REASON_CHARS))
                .getBytes(UTF_8);
        scope.hidden.add(row, stored);
        return new Verdict(true, new String(stored, UTF_8));
    }

    private boolean wasReleased(Origin id) {
        if (releasedSince == null) {
            int[] own = attempt.items().stream()
                    .filter(item -> item.kind() != Delivery.Kind.RELEASE)
                    .mapToInt(item -> item.id().fingerprint())
                    .sorted()
                    .toArray();
            Set<Integer> found = new HashSet<>();
            log.forEach(attempt.fence(), fence, logged -> {
                if (Arrays.binarySearch(own, logged) >= 0) {
                    found.add(logged);
                }
            });
            releasedSince = found;
        }
        return !releasedSince.isEmpty() && releasedSince.contains(id.fingerprint());
    }

    /** Returns the fence afterwards. */
    private long logReleases() {
        return released.position() == 0 ? fence : log.append(Arrays.copyOf(released.array(), released.position()));
    }

    public static ByteBuffer pairOf(Delivery.Item item) {
        return ByteBuffer.wrap(
                new Wire.Writer(0).key(item.from()).key(item.to()).toBytes());
    }
}

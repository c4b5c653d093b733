package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import java.util.ArrayList;
import java.util.List;

/**
 * Request ids whose commands the leader has refused for lack of disk space. As a command, it renews the ids that exist.
 * As a query, it returns a renewal of only the existing ids, so that refused new commands add nothing to the log.
 *
 * @param allForSeconds how long the group keeps all its ids, because the leader had too many to list; otherwise 0
 */
public record Renewal(List<Id> ids, int allForSeconds) {
    /**
     * A renewal adds this fraction of the retention as slack, so that few renewals rewrite the id's row on a full disk.
     */
    private static final int SLACK_DIVISOR = 8;

    /** A request id, with the routing key and the retention of its refused command. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Id(byte[] key, byte[] requestId, int retentionSeconds) {
        public byte[] row() {
            return HiddenKeys.row(RowKeys.hash(key), key, HiddenKeys.REQUEST, requestId);
        }
    }

    public static Renewal read(Wire.Reader in) {
        int allForSeconds = (int) in.number(0, Envelope.MAX_RETENTION_SECONDS);
        List<Id> ids = new ArrayList<>();
        while (in.hasMore()) {
            ids.add(new Id(in.key(), in.key(), (int) in.number(1, Envelope.MAX_RETENTION_SECONDS)));
        }
        return new Renewal(ids, allForSeconds);
    }

    public byte[] encode() {
        Wire.Writer out = Opcode.RENEW.writer().number(allForSeconds);
        ids.forEach(id -> out.key(id.key).key(id.requestId).number(id.retentionSeconds));
        return out.toBytes();
    }

    public Renewal existingIn(ReadView store) {
        return new Renewal(
                ids.stream().filter(id -> store.get(id.row()) != null).toList(), allForSeconds);
    }

    /** Changes only the rows of keys that the group serves, as their commands would. */
    public void apply(Scope scope) {
        if (allForSeconds > 0) {
            scope.hidden.keepRequestIds(allForSeconds * 1_000L);
        }
        for (Id id : ids) {
            byte[] row = id.row();
            byte[] stored = scope.state.serves(RowKeys.hashOf(row), scope.repairs()) ? scope.store.get(row) : null;
            long retentionMs = id.retentionSeconds * 1_000L;
            if (stored != null && HiddenKeys.deadline(stored) < scope.hidden.expiryAfter(retentionMs)) {
                scope.hidden.postpone(row, stored, scope.hidden.expiryAfter(retentionMs + retentionMs / SLACK_DIVISOR));
            }
        }
    }
}

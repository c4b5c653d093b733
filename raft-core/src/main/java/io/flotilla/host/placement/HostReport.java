package io.flotilla.host.placement;

import io.flotilla.GroupInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.engine.Engine;
import io.flotilla.model.KnownStores;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.replica.ReplicaHandle;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What one host reports about its replicas. It is fetched in pages, each a flag, then rows that start with a 1, then a
 * 0 and whether more pages follow.
 */
final class HostReport {
    private static final int PAGE_BYTES = 512 << 10;

    /** A member, as the reporting replica sees it. */
    record Peer(long replicaId, String hostId, MemberRole role, MemberRole target, boolean lost) {}

    record Row(
            long replicaId,
            ReplicaRole state,
            long term,
            long membershipIndex,
            long commitIndex,
            long appliedIndex,
            List<Peer> members) {}

    /** By group id. */
    final TreeMap<Long, Row> rows = new TreeMap<>();

    boolean acceptsLeaders;

    /** Encodes the replicas from {@code firstGroup} on, as many as fit a page. */
    static byte[] encodePage(Engine engine, Collection<ReplicaHandle> replicas, long firstGroup) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        KnownStores stores = engine.pins().stores();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeBoolean(!engine.isDraining() && !engine.isStoreFull());
            Iterator<ReplicaHandle> rest = replicas.iterator();
            while (rest.hasNext() && out.size() < PAGE_BYTES) {
                ReplicaHandle handle = rest.next();
                if (handle.config().groupId() >= firstGroup && !handle.isRemoved()) {
                    out.writeBoolean(true);
                    writeRow(out, handle.info(), stores);
                }
            }
            out.writeBoolean(false);
            out.writeBoolean(rest.hasNext());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void writeRow(DataOutputStream out, GroupInfo info, KnownStores stores) throws IOException {
        out.writeLong(info.groupId());
        out.writeLong(info.replicaId());
        out.writeUTF(info.replicaRole().name());
        out.writeLong(info.leader().term());
        out.writeLong(info.membershipIndex());
        out.writeLong(info.commitIndex());
        out.writeLong(info.appliedIndex());
        out.writeByte(info.membership().members().size());
        for (Map.Entry<Long, Member> entry : info.membership().members().entrySet()) {
            Member member = entry.getValue();
            out.writeLong(entry.getKey());
            out.writeUTF(member.hostId());
            out.writeUTF(member.role().name());
            out.writeUTF(member.target().name());
            out.writeBoolean(stores.isLost(member));
        }
    }

    /** Adds the rows of a page, and returns whether another page follows. */
    boolean addPage(byte[] page) {
        int before = rows.size();
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(page))) {
            acceptsLeaders = in.readBoolean();
            while (in.readBoolean()) {
                List<Peer> members = new ArrayList<>();
                rows.put(
                        in.readLong(),
                        new Row(
                                in.readLong(),
                                ReplicaRole.valueOf(in.readUTF()),
                                in.readLong(),
                                in.readLong(),
                                in.readLong(),
                                in.readLong(),
                                members));
                for (int left = in.readByte(); left > 0; left--) {
                    members.add(new Peer(
                            in.readLong(),
                            in.readUTF().intern(),
                            MemberRole.valueOf(in.readUTF()),
                            MemberRole.valueOf(in.readUTF()),
                            in.readBoolean()));
                }
            }
            return in.readBoolean() && rows.size() > before;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

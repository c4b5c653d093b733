package io.flotilla.codec;

import io.flotilla.codec.HostMessage.BootstrapConflict;
import io.flotilla.codec.HostMessage.LeaderLookup;
import io.flotilla.codec.HostMessage.LeaderLookupResponse;
import io.flotilla.codec.HostMessage.Liveness;
import io.flotilla.codec.HostMessage.Pinned;
import io.flotilla.codec.HostMessage.RemovalQuery;
import io.flotilla.codec.HostMessage.StoreAt;
import io.flotilla.codec.HostMessage.Support;
import io.flotilla.config.Limits;
import io.flotilla.model.Membership;
import io.flotilla.spi.BadFrameException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;

/**
 * The records of HOST frames: kind 1 {@link Pinned} {@code i64 storeIncarnation}, kind 2 {@link Liveness} {@code i64
 * processIncarnation}, kind 3 {@link StoreAt} {@code i64 × 4 store point}, kind 4 {@link BootstrapConflict} {@code i64
 * groupId, i64 groupUid, u8 hasCommands, u8 isAnswer}, {@link MembershipCodec membership}, kind 5 {@link RemovalQuery}
 * {@code i64 groupId, i64 groupUid, i64 replicaId}, kind 6 {@link LeaderLookup} {@code i64 groupId}, kind 7
 * {@link LeaderLookupResponse} {@code i64 groupId, i64 groupUid, string leaderHost}, kind 10
 * {@link HostMessage.Destroyed} {@code i64 groupId, i64 groupUid}, kind 11 {@link HostMessage.Draining} {@code u8
 * draining}, kind 12 {@link HostMessage.LeaderCount} {@code i32 leaders}, kind 13 {@link HostMessage.Pulse} {@code u8
 * worker, i64 epoch, u8 notice, i64 groupId, i32 timeoutMs}, kind 14 {@link HostMessage.PeerFeatures} {@code name
 * hostId, i64 store, i64 opening, i64 features}, kinds 15 and 16 as in {@link InitialMemberCodec}, kind 17
 * {@link HostMessage.Support} {@code u8 step (0 offer, 1 accept, 2 withdraw), i64 groupId, i64 groupUid, i64 replicaId,
 * i64 term, u8 worker, i64 epoch}, kind 18 {@link HostMessage.Condition} {@code i64 flushNs, i64 commitNs, u8 slow, u8
 * lagging, u8 blocked}, kind 19 {@link HostMessage.Leaving} {@code i64 processIncarnation}, kind 20
 * {@link HostMessage.BadLinks} three lists, each {@code u8 count, name hostId × count}, kind 21 {@link
 * HostMessage.Referral} {@code name hostId, string address}, kind 22 {@link HostMessage.StateDisk} {@code i64
 * freeBytes, i64 reserveBytes, u8 isReserveOpen}, kinds 23 to 26 as in {@link BootstrapCodec}. Written by {@link
 * FrameWriter}.
 */
public final class HostCodec {
    private static final int PINNED = 1;
    private static final int LIVENESS = 2;
    private static final int STORE_AT = 3;
    private static final int BOOTSTRAP_CONFLICT = 4;
    private static final int REMOVAL_QUERY = 5;
    private static final int LEADER_LOOKUP = 6;
    private static final int LEADER_LOOKUP_RESPONSE = 7;
    // Kinds 8 and 9 are retired (shared ReadIndex rounds of release 0.2).
    private static final int DESTROYED = 10;
    private static final int DRAINING = 11;
    private static final int LEADER_COUNT = 12;
    private static final int PULSE = 13;
    private static final int PEER_FEATURES = 14;
    private static final int INITIAL_MEMBER_QUERY = 15;
    private static final int INITIAL_MEMBER_ANSWER = 16;
    private static final int SUPPORT = 17;
    private static final int CONDITION = 18;
    private static final int LEAVING = 19;
    private static final int BAD_LINKS = 20;
    private static final int REFERRAL = 21;
    private static final int STATE_DISK = 22;
    private static final int STATE_DISK_LENGTH = 2 * Long.BYTES + Byte.BYTES;
    private static final int CONDITION_LENGTH = 2 * Long.BYTES + 3 * Byte.BYTES;
    private static final List<Support.Step> SUPPORT_STEPS =
            List.of(Support.Step.OFFER, Support.Step.ACCEPT, Support.Step.WITHDRAW);
    private static final int SUPPORT_LENGTH = 2 * Byte.BYTES + 5 * Long.BYTES;
    private static final int PULSE_LENGTH = 2 * Byte.BYTES + 2 * Long.BYTES + Integer.BYTES;
    private static final int REMOVAL_QUERY_LENGTH = 3 * Long.BYTES;
    private static final int BOOTSTRAP_CONFLICT_HEAD = 2 * Long.BYTES + 2;
    private static final int STORE_POINT_LENGTH = 4 * Long.BYTES;

    private HostCodec() {}

    /**
     * Hands every message of a HOST frame to {@code sink}; unknown kinds are skipped.
     *
     * @return number of records skipped
     * @throws BadFrameException at the first bad byte
     */
    public static int decode(DirectBuffer buffer, int offset, int length, Consumer<HostMessage> sink)
            throws BadFrameException {
        RecordWalker records = new RecordWalker();
        records.wrapFrame(buffer, offset, length);
        PayloadReader body = new PayloadReader();
        int skipped = 0;
        while (records.next()) {
            body.wrap(buffer, records.bodyOffset(), records.bodyLength());
            switch (records.kind()) {
                case PINNED -> sink.accept(new Pinned(readAll(body, Long.BYTES).readLong()));
                case LIVENESS ->
                    sink.accept(new Liveness(readAll(body, Long.BYTES).readLong()));
                case STORE_AT ->
                    sink.accept(new StoreAt(readAll(body, STORE_POINT_LENGTH).readStorePoint()));
                case BOOTSTRAP_CONFLICT -> sink.accept(readBootstrapConflict(body, buffer, records));
                case REMOVAL_QUERY -> {
                    readAll(body, REMOVAL_QUERY_LENGTH);
                    sink.accept(new RemovalQuery(body.readLong(), body.readLong(), body.readLong()));
                }
                case LEADER_LOOKUP ->
                    sink.accept(new LeaderLookup(readAll(body, Long.BYTES).readLong()));
                case LEADER_LOOKUP_RESPONSE -> {
                    sink.accept(new LeaderLookupResponse(
                            body.readLong(), body.readLong(), body.readString(Limits.MAX_NAME_BYTES)));
                    body.requireEnd();
                }
                case DESTROYED ->
                    sink.accept(new HostMessage.Destroyed(
                            readAll(body, 2 * Long.BYTES).readLong(), body.readLong()));
                case DRAINING ->
                    sink.accept(
                            new HostMessage.Draining(readAll(body, Byte.BYTES).readBoolean()));
                case LEADER_COUNT ->
                    sink.accept(new HostMessage.LeaderCount(
                            readAll(body, Integer.BYTES).readInt()));
                case PULSE ->
                    sink.accept(new HostMessage.Pulse(
                            readAll(body, PULSE_LENGTH).readByte(),
                            body.readLong(),
                            body.readBoolean(),
                            body.readLong(),
                            body.readInt()));
                case PEER_FEATURES -> sink.accept(readPeerFeatures(body));
                case INITIAL_MEMBER_QUERY -> sink.accept(InitialMemberCodec.readQuery(body));
                case INITIAL_MEMBER_ANSWER -> sink.accept(InitialMemberCodec.readAnswer(body, buffer, records));
                case SUPPORT -> sink.accept(readSupport(readAll(body, SUPPORT_LENGTH)));
                case CONDITION -> sink.accept(readCondition(readAll(body, CONDITION_LENGTH)));
                case LEAVING ->
                    sink.accept(
                            new HostMessage.Leaving(readAll(body, Long.BYTES).readLong()));
                case BAD_LINKS -> sink.accept(readBadLinks(body));
                case REFERRAL -> sink.accept(readReferral(body));
                case STATE_DISK -> sink.accept(readStateDisk(readAll(body, STATE_DISK_LENGTH)));
                case BootstrapCodec.GROUP_LIST_QUERY,
                        BootstrapCodec.GROUP_LIST,
                        BootstrapCodec.QUERY,
                        BootstrapCodec.ANSWER -> sink.accept(BootstrapCodec.read(records.kind(), body));
                default -> skipped++;
            }
        }
        return skipped;
    }

    private static HostMessage readCondition(PayloadReader body) throws BadFrameException {
        return new HostMessage.Condition(
                body.readLong(), body.readLong(), body.readBoolean(), body.readBoolean(), body.readBoolean());
    }

    private static HostMessage readStateDisk(PayloadReader body) throws BadFrameException {
        return new HostMessage.StateDisk(body.readLong(), body.readLong(), body.readBoolean());
    }

    private static HostMessage readBadLinks(PayloadReader body) throws BadFrameException {
        HostMessage links = new HostMessage.BadLinks(readHostIds(body), readHostIds(body), readHostIds(body));
        body.requireEnd();
        return links;
    }

    private static HostMessage readReferral(PayloadReader body) throws BadFrameException {
        HostMessage referral =
                new HostMessage.Referral(body.readName(Limits.MAX_NAME_BYTES), body.readString(Limits.MAX_NAME_BYTES));
        body.requireEnd();
        return referral;
    }

    private static List<String> readHostIds(PayloadReader body) throws BadFrameException {
        List<String> hostIds = new ArrayList<>();
        for (int left = body.readByte(); left > 0; left--) {
            hostIds.add(body.readName(Limits.MAX_NAME_BYTES));
        }
        return hostIds;
    }

    private static Support readSupport(PayloadReader body) throws BadFrameException {
        int step = body.readByte();
        if (step >= SUPPORT_STEPS.size()) {
            throw new BadFrameException("a support step must be 0 to 2, found " + step);
        }
        return new Support(
                SUPPORT_STEPS.get(step),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readByte(),
                body.readLong());
    }

    private static HostMessage readPeerFeatures(PayloadReader body) throws BadFrameException {
        HostMessage report = new HostMessage.PeerFeatures(
                body.readName(Limits.MAX_NAME_BYTES), body.readLong(), body.readLong(), body.readLong());
        body.requireEnd();
        return report;
    }

    private static BootstrapConflict readBootstrapConflict(PayloadReader body, DirectBuffer buffer, RecordWalker record)
            throws BadFrameException {
        long groupId = body.readLong();
        long groupUid = body.readLong();
        boolean hasCommands = body.readBoolean();
        boolean isAnswer = body.readBoolean();
        try {
            Membership membership = MembershipCodec.decode(
                    buffer,
                    record.bodyOffset() + BOOTSTRAP_CONFLICT_HEAD,
                    record.bodyLength() - BOOTSTRAP_CONFLICT_HEAD);
            return new BootstrapConflict(groupId, groupUid, hasCommands, isAnswer, membership);
        } catch (CorruptRecordException e) {
            throw new BadFrameException(String.valueOf(e.getMessage()));
        }
    }

    /** True for a whole frame that has one {@link Liveness} and nothing else. */
    public static boolean isLiveness(DirectBuffer frame, int offset, int length) {
        return length == FrameCodec.HEADER_LENGTH + RecordWalker.HEADER_LENGTH + Long.BYTES
                && FrameCodec.type(frame, offset) == FrameType.HOST
                && RecordWalker.hasRecordAt(
                        frame, offset + FrameCodec.HEADER_LENGTH, length - FrameCodec.HEADER_LENGTH, LIVENESS);
    }

    private static PayloadReader readAll(PayloadReader body, int length) throws BadFrameException {
        if (body.remaining() != length) {
            throw new BadFrameException("a host record has " + length + " bytes, found " + body.remaining());
        }
        return body;
    }

    /** The length of the message's record in bytes, including the header. */
    static int length(HostMessage message) {
        if (message instanceof BootstrapConflict other) {
            return RecordWalker.HEADER_LENGTH
                    + BOOTSTRAP_CONFLICT_HEAD
                    + MembershipCodec.encode(other.membership()).length;
        }
        if (message instanceof LeaderLookupResponse at) {
            int name = at.leaderHost().getBytes(StandardCharsets.UTF_8).length;
            return RecordWalker.HEADER_LENGTH + 2 * Long.BYTES + Short.BYTES + name;
        }
        if (message instanceof HostMessage.Destroyed) {
            return RecordWalker.HEADER_LENGTH + 2 * Long.BYTES;
        }
        if (message instanceof HostMessage.Draining) {
            return RecordWalker.HEADER_LENGTH + Byte.BYTES;
        }
        if (message instanceof HostMessage.LeaderCount) {
            return RecordWalker.HEADER_LENGTH + Integer.BYTES;
        }
        if (message instanceof HostMessage.Pulse) {
            return RecordWalker.HEADER_LENGTH + PULSE_LENGTH;
        }
        if (message instanceof HostMessage.Condition) {
            return RecordWalker.HEADER_LENGTH + CONDITION_LENGTH;
        }
        if (message instanceof HostMessage.StateDisk) {
            return RecordWalker.HEADER_LENGTH + STATE_DISK_LENGTH;
        }
        if (message instanceof HostMessage.BadLinks links) {
            return RecordWalker.HEADER_LENGTH
                    + links.lists().size() * Byte.BYTES
                    + links.lists().stream()
                            .flatMap(List::stream)
                            .mapToInt(id -> Short.BYTES + id.getBytes(StandardCharsets.UTF_8).length)
                            .sum();
        }
        if (message instanceof HostMessage.Referral referral) {
            return RecordWalker.HEADER_LENGTH
                    + 2 * Short.BYTES
                    + (referral.hostId() + referral.address()).getBytes(StandardCharsets.UTF_8).length;
        }
        if (message instanceof Support) {
            return RecordWalker.HEADER_LENGTH + SUPPORT_LENGTH;
        }
        if (message instanceof HostMessage.PeerFeatures report) {
            int name = report.hostId().getBytes(StandardCharsets.UTF_8).length;
            return RecordWalker.HEADER_LENGTH + Short.BYTES + name + 3 * Long.BYTES;
        }
        if (message instanceof HostMessage.InitialMemberQuery) {
            return RecordWalker.HEADER_LENGTH + InitialMemberCodec.QUERY_LENGTH;
        }
        if (message instanceof HostMessage.InitialMemberAnswer answer) {
            return RecordWalker.HEADER_LENGTH + InitialMemberCodec.length(answer);
        }
        if (message instanceof HostMessage.Bootstrap bootstrap) {
            return RecordWalker.HEADER_LENGTH + BootstrapCodec.length(bootstrap);
        }
        int body = message instanceof StoreAt ? STORE_POINT_LENGTH : Long.BYTES;
        return RecordWalker.HEADER_LENGTH + (message instanceof RemovalQuery ? REMOVAL_QUERY_LENGTH : body);
    }

    static void append(FrameBuffer frame, HostMessage message) {
        int start = frame.reserve(RecordWalker.HEADER_LENGTH);
        int kind;
        if (message instanceof Pinned pinned) {
            kind = PINNED;
            frame.appendLong(pinned.storeIncarnation());
        } else if (message instanceof Liveness alive) {
            kind = LIVENESS;
            frame.appendLong(alive.processIncarnation());
        } else if (message instanceof StoreAt at) {
            kind = STORE_AT;
            frame.append(at.point());
        } else if (message instanceof BootstrapConflict other) {
            kind = BOOTSTRAP_CONFLICT;
            frame.appendLong(other.groupId());
            frame.appendLong(other.groupUid());
            frame.appendByte(other.hasCommands() ? 1 : 0);
            frame.appendByte(other.isAnswer() ? 1 : 0);
            byte[] members = MembershipCodec.encode(other.membership());
            frame.append(members, 0, members.length);
        } else if (message instanceof RemovalQuery query) {
            kind = REMOVAL_QUERY;
            frame.appendLong(query.groupId());
            frame.appendLong(query.groupUid());
            frame.appendLong(query.replicaId());
        } else if (message instanceof LeaderLookup lookup) {
            kind = LEADER_LOOKUP;
            frame.appendLong(lookup.groupId());
        } else if (message instanceof LeaderLookupResponse at) {
            kind = LEADER_LOOKUP_RESPONSE;
            frame.appendLong(at.groupId());
            frame.appendLong(at.groupUid());
            frame.appendString(at.leaderHost(), Limits.MAX_NAME_BYTES);
        } else if (message instanceof HostMessage.Destroyed destroyed) {
            kind = DESTROYED;
            frame.appendLong(destroyed.groupId());
            frame.appendLong(destroyed.groupUid());
        } else if (message instanceof HostMessage.Draining draining) {
            kind = DRAINING;
            frame.appendByte(draining.draining() ? 1 : 0);
        } else if (message instanceof HostMessage.LeaderCount count) {
            kind = LEADER_COUNT;
            frame.appendInt(count.leaders());
        } else if (message instanceof HostMessage.Pulse pulse) {
            kind = PULSE;
            frame.appendByte(pulse.worker());
            frame.appendLong(pulse.epoch());
            frame.appendByte(pulse.notice() ? 1 : 0);
            frame.appendLong(pulse.groupId());
            frame.appendInt(pulse.timeoutMs());
        } else {
            kind = appendMemberReport(frame, message);
        }
        RecordWalker.putHeader(frame.ownedBuffer(), start, length(message), kind);
    }

    /** Appends the body of a message about the members of groups, and returns its kind. */
    private static int appendMemberReport(FrameBuffer frame, HostMessage message) {
        if (message instanceof HostMessage.PeerFeatures report) {
            frame.appendString(report.hostId(), Limits.MAX_NAME_BYTES);
            frame.appendLong(report.store());
            frame.appendLong(report.opening());
            frame.appendLong(report.features());
            return PEER_FEATURES;
        } else if (message instanceof HostMessage.InitialMemberQuery query) {
            InitialMemberCodec.append(frame, query);
            return INITIAL_MEMBER_QUERY;
        } else if (message instanceof HostMessage.InitialMemberAnswer answer) {
            InitialMemberCodec.append(frame, answer);
            return INITIAL_MEMBER_ANSWER;
        } else if (message instanceof Support support) {
            frame.appendByte(SUPPORT_STEPS.indexOf(support.step()));
            frame.appendLong(support.groupId());
            frame.appendLong(support.groupUid());
            frame.appendLong(support.replicaId());
            frame.appendLong(support.term());
            frame.appendByte(support.worker());
            frame.appendLong(support.epoch());
            return SUPPORT;
        } else if (message instanceof HostMessage.Condition condition) {
            frame.appendLong(condition.flushNs());
            frame.appendLong(condition.commitNs());
            frame.appendByte(condition.slow() ? 1 : 0);
            frame.appendByte(condition.lagging() ? 1 : 0);
            frame.appendByte(condition.blocked() ? 1 : 0);
            return CONDITION;
        } else if (message instanceof HostMessage.StateDisk disk) {
            frame.appendLong(disk.freeBytes());
            frame.appendLong(disk.reserveBytes());
            frame.appendByte(disk.isReserveOpen() ? 1 : 0);
            return STATE_DISK;
        } else if (message instanceof HostMessage.Leaving leaving) {
            frame.appendLong(leaving.processIncarnation());
            return LEAVING;
        } else if (message instanceof HostMessage.BadLinks links) {
            for (List<String> hostIds : links.lists()) {
                frame.appendByte(hostIds.size());
                hostIds.forEach(id -> frame.appendString(id, Limits.MAX_NAME_BYTES));
            }
            return BAD_LINKS;
        } else if (message instanceof HostMessage.Referral referral) {
            frame.appendString(referral.hostId(), Limits.MAX_NAME_BYTES);
            frame.appendString(referral.address(), Limits.MAX_NAME_BYTES);
            return REFERRAL;
        } else if (message instanceof HostMessage.Bootstrap bootstrap) {
            return BootstrapCodec.append(frame, bootstrap);
        }
        throw new AssertionError("no encoding for message type " + message.getClass());
    }
}

package io.flotilla.codec;

import io.flotilla.buffer.ByteView;
import io.flotilla.config.Limits;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.SharedValues;
import io.flotilla.spi.BadFrameException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.agrona.DirectBuffer;

/**
 * A membership as bytes: the payload of {@link io.flotilla.model.internal.EntryKind#MEMBERSHIP} entries. One membership
 * has one encoding, on every host: ids ascend, and version 1 is used whenever it can represent the membership, as it
 * can for initial members.
 *
 * <pre>
 * u8 version (1)                                          u8 version (2)
 * u8 count of voters,    then for each:                   i64 highest replicaId given out
 *    i64 replicaId, name hostId (u16 length, UTF-8)       u8 count of members, then for each:
 * u8 count of learners,  likewise                            i64 replicaId, u8 role, u8 target, u8 counts in outgoing,
 * u8 count of witnesses, likewise                            name hostId, string address, i64 storeIncarnation
 * u8 count of outgoing,  then for each: i64 replicaId
 *
 * role, target: 1 voter, 2 learner, 3 witness, 4 leaving
 *
 * Version 3 is version 2 with i64 supported features, i32 leaseMs and u8 destroyed after the version,
 * and u8 witness after each member.
 * With the compression feature bit, u8 codec (0 none, 1 LZ4) follows destroyed.
 * With the bit for application versions, i32 applicationVersion comes next.
 *
 * Version 4 is version 3 with the bit for names, and with the string name before the highest replicaId.
 * Version 5 is version 3 or 4 with the bit for runs.
 * </pre>
 */
public final class MembershipCodec {
    /** The version of initial memberships. The groupUid is a hash of these bytes, so they must never change. */
    public static final int VERSION = 1;

    /** The version that adds addresses, store incarnations and target roles. */
    public static final int DETAILED_VERSION = 2;

    /** The version of groups that use optional features. Release 0.2 cannot read it. */
    public static final int FEATURES_VERSION = 3;

    /** The version of named groups, and of the metadata group that has them. Release 0.12 cannot read it. */
    public static final int NAMES_VERSION = 4;
    /** The version of groups whose log may have packed blocks. Release 0.13 cannot read it. */
    public static final int RUNS_VERSION = 5;

    /** The maximum number of replicas in a joint membership, counting both configurations. */
    private static final int MAX_REPLICAS = 2 * Limits.MAX_MEMBERS;

    private static final List<MemberRole> ROLES =
            List.of(MemberRole.VOTER, MemberRole.LEARNER, MemberRole.WITNESS, MemberRole.LEAVING);

    /** Thousands of groups record the same membership at once, as with their first sessions. */
    private static final SharedValues<ByteBuffer, Membership> DECODED = new SharedValues<>(MembershipCodec::read);

    private MembershipCodec() {}

    /**
     * Encodes a membership.
     *
     * @throws IllegalArgumentException if there are too many members, or a name or an id is invalid
     */
    public static byte[] encode(Membership membership) {
        int members = membership.members().size();
        if (members > MAX_REPLICAS || membership.all().size() > Limits.MAX_MEMBERS) {
            throw new IllegalArgumentException("a group has at most " + Limits.MAX_MEMBERS + " members, not "
                    + membership.all().size());
        }
        FrameBuffer body = new FrameBuffer();
        body.begin(FrameType.HOST);
        int start = body.position();
        if (membership.isPlain()) {
            putPlain(body, membership);
        } else {
            putDetailed(body, membership);
        }
        byte[] bytes = new byte[body.position() - start];
        body.ownedBuffer().getBytes(start, bytes);
        return bytes;
    }

    /**
     * Decodes a membership that fills {@code bytes}.
     *
     * @throws CorruptRecordException if the bytes are invalid
     */
    public static Membership decode(byte[] bytes) {
        return decode(new ByteView(bytes), 0, bytes.length);
    }

    /**
     * Decodes a membership of {@code length} bytes at {@code offset}.
     *
     * @throws CorruptRecordException if the bytes are invalid
     */
    public static Membership decode(DirectBuffer buffer, int offset, int length) {
        byte[] bytes = new byte[length];
        buffer.getBytes(offset, bytes);
        return DECODED.get(ByteBuffer.wrap(bytes));
    }

    @SuppressWarnings("ByteBufferBackingArray") // decode has wrapped the array
    private static Membership read(ByteBuffer bytes) {
        int length = bytes.capacity();
        try {
            PayloadReader reader = new PayloadReader();
            reader.wrap(new ByteView(bytes.array()), 0, length);
            int version = reader.readByte();
            Membership membership = switch (version) {
                case VERSION -> readPlain(reader);
                case DETAILED_VERSION -> readDetailed(reader, GroupFeatures.NONE);
                case FEATURES_VERSION, NAMES_VERSION, RUNS_VERSION -> readDetailed(reader, readFeatures(reader));
                default ->
                    throw new BadFrameException(
                            "version must be " + VERSION + " to " + RUNS_VERSION + ", found " + version);
            };
            for (int i = guardBytes(membership.features()); i > 0; i--) {
                if (reader.readByte() != 0) {
                    throw new BadFrameException("the last byte must be 0");
                }
            }
            reader.requireEnd();
            if (version != versionOf(membership)) {
                throw new BadFrameException("version " + version + " does not match the encoded content");
            }
            return membership;
        } catch (BadFrameException | IllegalArgumentException e) {
            throw new CorruptRecordException("membership of " + length + " bytes: " + e.getMessage());
        }
    }

    private static int versionOf(Membership membership) {
        if (membership.features().equals(GroupFeatures.NONE)) {
            return membership.isPlain() ? VERSION : DETAILED_VERSION;
        }
        if (membership.features().supports(GroupFeatures.RUNS)) {
            return RUNS_VERSION;
        }
        return membership.features().supports(GroupFeatures.NAMES) ? NAMES_VERSION : FEATURES_VERSION;
    }

    private static void putPlain(FrameBuffer body, Membership membership) {
        body.appendByte(VERSION);
        putHosts(body, membership.voters());
        putHosts(body, membership.learners());
        putHosts(body, membership.witnesses());
        body.appendByte(membership.outgoing().size());
        membership.outgoing().forEach(body::appendLong);
    }

    private static void putHosts(FrameBuffer body, SortedMap<Long, String> hosts) {
        body.appendByte(hosts.size());
        hosts.forEach((id, host) -> {
            body.appendLong(id);
            putHost(body, id, host);
        });
    }

    private static void putHost(FrameBuffer body, long id, String host) {
        int bytes = host.getBytes(StandardCharsets.UTF_8).length;
        if (id < 1 || bytes < 1 || bytes > Limits.MAX_NAME_BYTES) {
            throw new IllegalArgumentException("replica " + id + ": ids are at least 1 and host names 1.."
                    + Limits.MAX_NAME_BYTES + " bytes, this one has " + bytes);
        }
        body.appendString(host, Limits.MAX_NAME_BYTES);
    }

    private static void putDetailed(FrameBuffer body, Membership membership) {
        GroupFeatures features = membership.features();
        boolean hasFeatures = !features.equals(GroupFeatures.NONE);
        body.appendByte(versionOf(membership));
        if (hasFeatures) {
            body.appendLong(features.supported());
            body.appendInt(features.leaseMs());
            body.appendByte(features.destroyed() ? 1 : 0);
            if (features.supports(GroupFeatures.COMPRESSION)) {
                body.appendByte(features.compression() == Compression.LZ4 ? 1 : 0);
            }
            if (features.supports(GroupFeatures.APPLICATION_VERSIONS)) {
                body.appendInt(features.applicationVersion());
            }
            if (features.supports(GroupFeatures.NAMES)) {
                body.appendString(features.name(), Limits.MAX_NAME_BYTES);
            }
        }
        body.appendLong(membership.highestReplicaId());
        body.appendByte(membership.members().size());
        membership.members().forEach((id, member) -> {
            body.appendLong(id);
            body.appendByte(ROLES.indexOf(member.role()) + 1);
            body.appendByte(ROLES.indexOf(member.target()) + 1);
            body.appendByte(membership.outgoing().contains(id) ? 1 : 0);
            putHost(body, id, member.hostId());
            body.appendString(member.address(), Limits.MAX_NAME_BYTES);
            body.appendLong(member.storeIncarnation());
            if (hasFeatures) {
                body.appendByte(member.witness() ? 1 : 0);
            }
        });
        for (int i = guardBytes(features); i > 0; i--) {
            body.appendByte(0);
        }
    }

    /** Earlier releases ignore an unknown bit, but refuse a further byte. So each of these bits adds the byte 0. */
    private static int guardBytes(GroupFeatures features) {
        return Long.bitCount(features.supported()
                & (GroupFeatures.SHARD_MESSAGES | GroupFeatures.SHARD_FORMAT_4 | GroupFeatures.SHARD_FORMAT_5));
    }

    private static Membership readPlain(PayloadReader reader) throws BadFrameException {
        SortedMap<Long, String> voters = readHosts(reader);
        SortedMap<Long, String> learners = readHosts(reader);
        SortedMap<Long, String> witnesses = readHosts(reader);
        int count = readCount(reader, Limits.MAX_MEMBERS);
        SortedSet<Long> outgoing = new TreeSet<>();
        long last = 0;
        for (int i = 0; i < count; i++) {
            last = readId(reader, last);
            outgoing.add(last);
        }
        checkMemberCount(voters.size() + learners.size() + witnesses.size());
        return new Membership(voters, learners, witnesses, outgoing);
    }

    private static SortedMap<Long, String> readHosts(PayloadReader reader) throws BadFrameException {
        int count = readCount(reader, Limits.MAX_MEMBERS);
        SortedMap<Long, String> members = new TreeMap<>();
        long last = 0;
        for (int i = 0; i < count; i++) {
            last = readId(reader, last);
            members.put(last, reader.readName(Limits.MAX_NAME_BYTES));
        }
        return members;
    }

    private static Membership readDetailed(PayloadReader reader, GroupFeatures features) throws BadFrameException {
        long highest = reader.readLong();
        int count = readCount(reader, MAX_REPLICAS);
        SortedMap<Long, Member> members = new TreeMap<>();
        SortedSet<Long> outgoing = new TreeSet<>();
        long last = 0;
        for (int i = 0; i < count; i++) {
            last = readId(reader, last);
            MemberRole role = readRole(reader);
            MemberRole target = readRole(reader);
            if (reader.readBoolean()) {
                outgoing.add(last);
            }
            String host = reader.readName(Limits.MAX_NAME_BYTES);
            String address = reader.readString(Limits.MAX_NAME_BYTES);
            long store = reader.readLong();
            boolean witness = !features.equals(GroupFeatures.NONE) && reader.readBoolean();
            members.put(last, new Member(host, address, store, role, target, witness));
        }
        Membership membership = Membership.of(members, outgoing, highest).withFeatures(features);
        checkMemberCount(membership.all().size());
        return membership;
    }

    private static MemberRole readRole(PayloadReader reader) throws BadFrameException {
        int code = reader.readByte();
        if (code < 1 || code > ROLES.size()) {
            throw new BadFrameException("roles are 1.." + ROLES.size() + ", found " + code);
        }
        return ROLES.get(code - 1);
    }

    private static void checkMemberCount(int members) throws BadFrameException {
        if (members > Limits.MAX_MEMBERS) {
            throw new BadFrameException("more than " + Limits.MAX_MEMBERS + " members");
        }
    }

    private static int readCount(PayloadReader reader, int most) throws BadFrameException {
        int count = reader.readByte();
        if (count > most) {
            throw new BadFrameException("at most " + most + " members, found " + count);
        }
        return count;
    }

    private static long readId(PayloadReader reader, long last) throws BadFrameException {
        long id = reader.readLong();
        if (id <= last) {
            throw new BadFrameException("replica ids must ascend from 1, found " + id + " after " + last);
        }
        return id;
    }

    private static GroupFeatures readFeatures(PayloadReader reader) throws BadFrameException {
        long supported = reader.readLong();
        int leaseMs = reader.readInt();
        boolean destroyed = reader.readBoolean();
        boolean lz4 = (supported & GroupFeatures.COMPRESSION) != 0 && reader.readBoolean();
        int version = (supported & GroupFeatures.APPLICATION_VERSIONS) == 0 ? 0 : reader.readInt();
        String name = (supported & GroupFeatures.NAMES) == 0 ? "" : reader.readString(Limits.MAX_NAME_BYTES);
        return new GroupFeatures(
                supported, leaseMs, destroyed, lz4 ? Compression.LZ4 : Compression.NONE, version, name);
    }
}

package io.flotilla.codec;

import io.flotilla.FlotillaException;
import io.flotilla.buffer.ByteView;
import io.flotilla.codec.StoredRecord.AddressRecord;
import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.HostRecord;
import io.flotilla.codec.StoredRecord.MembershipsRecord;
import io.flotilla.codec.StoredRecord.OpeningRecord;
import io.flotilla.codec.StoredRecord.PinRecord;
import io.flotilla.codec.StoredRecord.PinnedByRecord;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.codec.StoredRecord.SeenRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.spi.BadFrameException;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes metadata records.
 *
 * <pre>
 *   0  u8   version (1)
 *   1  u8   type
 *   2  u16  reserved (0)
 *   4  i32  CRC32C of bytes [0, 4) and [8, end)
 *   8       1 Host       u16 version, name deployment, name hostId, i64 storeIncarnation
 *           2 Pin        name hostId, i64 storeIncarnation
 *           3 PinnedBy   name hostId, i64 storeIncarnation
 *           4 Group      i64 groupId, i64 replicaId, i64 groupUid, u8 kind, membership to the end
 *           5 Address    name address
 *           6 Quarantine i64 groupId, i64 replicaId, string reason
 *           7 Memberships i64 groupId, i64 groupUid, then to the end: i64 index, i64 term, i32 length, membership
 *           8 Removed    i64 groupId, i64 replicaId, i64 groupUid
 *           9 Snapshot   i64 groupId, i64 groupUid, name file, i64 index, i64 term, i64 commandIndex,
 *                      i64 length, i64 checksum, u8 installing
 *          10 Opening    i64 × 4 store point
 *          11 Seen       name hostId, i64 × 4 store point
 *          12 Settings   i64 groupId, i64 replicaId, i32 electionTimeoutMs, i64 maxUncommittedBytes,
 *                      i64 snapshotAfterEntries, i64 snapshotAfterBytes, i64 retainLogBytes unless it is 0
 *          13 Features   name hostId, i64 feature bits
 *          14 Sessions   i64 index, i64 commandIndex, session table to the end
 *          15 RetainedLog i64 replicaId, i64 groupUid, i64 skippedFrom, i64 appliedIndex,
 *                      i32 count, count × (i64 first, i64 last), i32 count, count × (i64 lastIndex, i64 bytes)
 *          16 FeatureReport name hostId, i64 storeIncarnation, i64 opening, i64 feature bits
 *          17 Clock      i64 groupId, i64 replicaId, i64 groupUid, i64 commandIndex, i64 timeMs, i64 elapsedMs,
 *                      i32 graceCount, i64 graceEndMs
 *          18 Rebuild    i64 groupUid, u8 role (1 voter, 2 learner, 3 witness), then the fields of Settings
 *          19 Directory  i64 groupId, i64 replicaId, string hostDirectory, string root
 *          21 PeerGroups name hostId, {@link GroupIdRanges}
 * </pre>
 */
public final class RecordCodec {
    public static final int VERSION = 1;

    private static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;
    private static final int TYPE_OFFSET = 1;
    private static final int RESERVED_OFFSET = 2;
    private static final int CRC_OFFSET = 4;
    private static final int HEADER_LENGTH = 8;
    private static final int HOST = 1;
    private static final int PIN = 2;
    private static final int PINNED_BY = 3;
    private static final int GROUP = 4;
    private static final int ADDRESS = 5;
    private static final int QUARANTINE = 6;
    private static final int MEMBERSHIPS = 7;
    private static final int REMOVED = 8;
    private static final int SNAPSHOT = 9;
    private static final int OPENING = 10;
    private static final int SEEN = 11;
    private static final int SETTINGS = 12;
    private static final int FEATURES = 13;
    private static final int SESSIONS = 14;
    private static final int RETAINED_LOG = 15;
    private static final int FEATURE_REPORT = 16;
    private static final int CLOCK = 17;
    private static final int REBUILD = 18;
    private static final int DIRECTORY = 19;
    private static final int READING = 20;
    private static final int PEER_GROUPS = 21;
    private static final int SHARED_STORE = 22;
    private static final int MAX_PATH_BYTES = 16 << 10;

    private static final List<MemberRole> ROLES = List.of(MemberRole.VOTER, MemberRole.LEARNER, MemberRole.WITNESS);

    private RecordCodec() {}

    /** Encodes a record. @throws IllegalArgumentException if a name is too long */
    public static byte[] encode(StoredRecord value) {
        FrameBuffer body = new FrameBuffer();
        body.begin(FrameType.HOST);
        int start = body.reserve(HEADER_LENGTH);
        int type = put(body, value);
        byte[] bytes = new byte[body.position() - start];
        body.ownedBuffer().getBytes(start, bytes);
        ByteView target = new ByteView(bytes);
        target.putByte(0, (byte) VERSION);
        target.putByte(TYPE_OFFSET, (byte) type);
        target.putShort(RESERVED_OFFSET, (short) 0, LE);
        target.putInt(CRC_OFFSET, checksum(bytes), LE);
        return bytes;
    }

    /**
     * Reads a record of the type {@code expected}.
     *
     * @throws CorruptRecordException saying what was found and what was expected
     */
    public static <R extends StoredRecord> R decode(byte[] bytes, Class<R> expected) {
        StoredRecord found;
        try {
            found = read(bytes);
        } catch (BadFrameException e) {
            throw new CorruptRecordException(
                    expected.getSimpleName() + " of " + bytes.length + " bytes: " + e.getMessage());
        }
        if (!expected.isInstance(found)) {
            throw new CorruptRecordException("expected " + expected.getSimpleName() + ", found " + found);
        }
        return expected.cast(found);
    }

    private static int put(FrameBuffer body, StoredRecord value) {
        if (value instanceof HostRecord host) {
            body.appendShort(host.version());
            body.appendString(host.deployment(), Limits.MAX_NAME_BYTES);
            body.appendString(host.hostId(), Limits.MAX_NAME_BYTES);
            body.appendLong(host.storeIncarnation());
            return HOST;
        } else if (value instanceof PinRecord pin) {
            body.appendString(pin.hostId(), Limits.MAX_NAME_BYTES);
            body.appendLong(pin.storeIncarnation());
            return PIN;
        } else if (value instanceof PinnedByRecord pinned) {
            body.appendString(pinned.hostId(), Limits.MAX_NAME_BYTES);
            body.appendLong(pinned.storeIncarnation());
            return PINNED_BY;
        } else if (value instanceof AddressRecord own) {
            body.appendString(own.address(), Limits.MAX_NAME_BYTES);
            return ADDRESS;
        } else if (value instanceof OpeningRecord opening) {
            body.append(opening.point());
            return OPENING;
        } else if (value instanceof SeenRecord seen) {
            body.appendString(seen.hostId(), Limits.MAX_NAME_BYTES);
            body.append(seen.point());
            return SEEN;
        } else if (value instanceof StoredRecord.FeaturesRecord peer) {
            body.appendString(peer.hostId(), Limits.MAX_NAME_BYTES);
            body.appendLong(peer.features());
            return FEATURES;
        } else if (value instanceof StoredRecord.FeatureReportRecord stored) {
            body.appendString(stored.report().hostId(), Limits.MAX_NAME_BYTES);
            body.appendLong(stored.report().store());
            body.appendLong(stored.report().opening());
            body.appendLong(stored.report().features());
            return FEATURE_REPORT;
        } else if (value instanceof StoredRecord.PeerGroupsRecord peer) {
            body.appendString(peer.hostId(), Limits.MAX_NAME_BYTES);
            peer.groups().appendTo(body);
            return PEER_GROUPS;
        }
        return putReplicaRecord(body, value);
    }

    private static int putReplicaRecord(FrameBuffer body, StoredRecord value) {
        if (value instanceof GroupRecord group) {
            body.appendLong(group.groupId());
            body.appendLong(group.replicaId());
            body.appendLong(group.groupUid());
            body.appendByte(group.kindCode());
            byte[] founding = MembershipCodec.encode(group.initialMembership());
            int at = body.reserve(founding.length);
            body.ownedBuffer().putBytes(at, founding);
            return GROUP;
        } else if (value instanceof QuarantineRecord quarantine) {
            body.appendLong(quarantine.groupId());
            body.appendLong(quarantine.replicaId());
            body.appendString(Text.truncate(quarantine.reason(), Limits.MAX_REASON_BYTES), Limits.MAX_REASON_BYTES);
            return QUARANTINE;
        } else if (value instanceof MembershipsRecord memberships) {
            putMemberships(body, memberships);
            return MEMBERSHIPS;
        } else if (value instanceof RemovedRecord removed) {
            body.appendLong(removed.groupId());
            body.appendLong(removed.replicaId());
            body.appendLong(removed.groupUid());
            return REMOVED;
        } else if (value instanceof SnapshotRecord snapshot) {
            body.appendLong(snapshot.groupId());
            body.appendLong(snapshot.groupUid());
            body.appendString(snapshot.name(), Limits.MAX_NAME_BYTES);
            body.appendLong(snapshot.index());
            body.appendLong(snapshot.term());
            body.appendLong(snapshot.commandIndex());
            body.appendLong(snapshot.length());
            body.appendLong(snapshot.checksum());
            body.appendByte(snapshot.installing() ? 1 : 0);
            return SNAPSHOT;
        } else if (value instanceof StoredRecord.SessionsRecord sessions) {
            body.appendLong(sessions.index());
            body.appendLong(sessions.commandIndex());
            int at = body.reserve(sessions.table().length);
            body.ownedBuffer().putBytes(at, sessions.table());
            return SESSIONS;
        } else if (value instanceof StoredRecord.SettingsRecord settings) {
            putSettings(body, settings.config());
            return SETTINGS;
        } else if (value instanceof RetainedLogRecord retained) {
            putRetainedLog(body, retained);
            return RETAINED_LOG;
        } else if (value instanceof ClockRecord clock) {
            putClock(body, clock);
            return CLOCK;
        } else if (value instanceof StoredRecord.RebuildRecord rebuild) {
            putRebuild(body, rebuild);
            return REBUILD;
        } else if (value instanceof StoredRecord.DirectoryRecord directory) {
            putDirectory(body, directory);
            return directory.shared() ? SHARED_STORE : DIRECTORY;
        } else if (value instanceof StoredRecord.ReadingRecord reading) {
            putReading(body, reading);
            return READING;
        }
        throw new AssertionError("no encoding for record type " + value.getClass());
    }

    private static void putRebuild(FrameBuffer body, StoredRecord.RebuildRecord rebuild) {
        body.appendLong(rebuild.groupUid());
        body.appendByte(ROLES.indexOf(rebuild.role()) + 1);
        body.appendByte(rebuild.added() ? 1 : 0);
        putSettings(body, rebuild.settings());
    }

    private static void putReading(FrameBuffer body, StoredRecord.ReadingRecord reading) {
        body.appendLong(reading.groupUid());
        body.appendLong(reading.replicaId());
        body.appendLong(reading.unreadIndex());
    }

    private static StoredRecord readOpening(PayloadReader body) throws BadFrameException {
        StoredRecord opening = new OpeningRecord(body.readStorePoint());
        body.requireEnd();
        return opening;
    }

    private static StoredRecord readReading(PayloadReader body) throws BadFrameException {
        StoredRecord reading = new StoredRecord.ReadingRecord(body.readLong(), body.readLong(), body.readLong());
        body.requireEnd();
        return reading;
    }

    private static void putDirectory(FrameBuffer body, StoredRecord.DirectoryRecord directory) {
        body.appendLong(directory.groupId());
        body.appendLong(directory.replicaId());
        body.appendString(directory.hostDirectory(), MAX_PATH_BYTES);
        body.appendString(directory.root(), MAX_PATH_BYTES);
    }

    private static StoredRecord readDirectory(PayloadReader body, boolean shared) throws BadFrameException {
        StoredRecord directory = new StoredRecord.DirectoryRecord(
                body.readLong(),
                body.readLong(),
                body.readString(MAX_PATH_BYTES),
                body.readString(MAX_PATH_BYTES),
                shared);
        body.requireEnd();
        return directory;
    }

    private static void putClock(FrameBuffer body, ClockRecord clock) {
        body.appendLong(clock.groupId());
        body.appendLong(clock.replicaId());
        body.appendLong(clock.groupUid());
        body.appendLong(clock.commandIndex());
        body.appendLong(clock.timeMs());
        body.appendLong(clock.elapsedMs());
        body.appendInt(clock.graceCount());
        body.appendLong(clock.graceEndMs());
    }

    private static ClockRecord readClock(PayloadReader body) throws BadFrameException {
        ClockRecord clock = new ClockRecord(
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readInt(),
                body.readLong());
        body.requireEnd();
        return clock;
    }

    private static void putSettings(FrameBuffer body, GroupConfig config) {
        body.appendLong(config.groupId());
        body.appendLong(config.replicaId());
        body.appendInt(config.electionTimeoutMs());
        body.appendLong(config.maxUncommittedBytes());
        body.appendLong(config.snapshotAfterEntries());
        body.appendLong(config.snapshotAfterBytes());
        if (config.retainLogBytes() != 0) {
            body.appendLong(config.retainLogBytes());
        }
    }

    private static StoredRecord readRebuild(PayloadReader body) throws BadFrameException {
        long groupUid = body.readLong();
        int role = body.readByte();
        if (role < 1 || role > ROLES.size()) {
            throw new BadFrameException("roles are 1.." + ROLES.size() + ", found " + role);
        }
        int added = body.readByte();
        if (added != 0 && added != 1) {
            throw new BadFrameException("a flag is 0 or 1, found " + added);
        }
        return new StoredRecord.RebuildRecord(
                groupUid, ROLES.get(role - 1), added == 1, readSettings(body).config());
    }

    private static StoredRecord.SettingsRecord readSettings(PayloadReader body) throws BadFrameException {
        try {
            GroupConfig config = new GroupConfig(
                    body.readLong(),
                    body.readLong(),
                    null,
                    body.readInt(),
                    body.readLong(),
                    body.readLong(),
                    body.readLong(),
                    body.remaining() == 0 ? 0 : body.readLong());
            body.requireEnd();
            return new StoredRecord.SettingsRecord(config);
        } catch (FlotillaException.InvalidRequest e) {
            throw new BadFrameException(String.valueOf(e.getMessage()));
        }
    }

    private static void putRetainedLog(FrameBuffer body, RetainedLogRecord record) {
        body.appendLong(record.replicaId());
        body.appendLong(record.groupUid());
        body.appendLong(record.skippedFrom());
        body.appendLong(record.appliedIndex());
        putPairs(body, record.skipped());
        putPairs(body, record.segments());
    }

    private static void putPairs(FrameBuffer body, long[] pairs) {
        body.appendInt(pairs.length / 2);
        for (long value : pairs) {
            body.appendLong(value);
        }
    }

    private static RetainedLogRecord readRetainedLog(PayloadReader body) throws BadFrameException {
        RetainedLogRecord record = new RetainedLogRecord(
                body.readLong(), body.readLong(), body.readLong(), body.readLong(), readPairs(body), readPairs(body));
        body.requireEnd();
        return record;
    }

    private static long[] readPairs(PayloadReader body) throws BadFrameException {
        int count = body.readInt();
        if (count < 0 || count > body.remaining() / (2 * Long.BYTES)) {
            throw new BadFrameException(count + " pairs do not fit in " + body.remaining() + " bytes");
        }
        long[] pairs = new long[2 * count];
        for (int i = 0; i < pairs.length; i++) {
            pairs[i] = body.readLong();
        }
        return pairs;
    }

    private static void putMemberships(FrameBuffer body, MembershipsRecord record) {
        body.appendLong(record.groupId());
        body.appendLong(record.groupUid());
        for (MembershipEntry entry : record.entries()) {
            byte[] membership = MembershipCodec.encode(entry.membership());
            body.appendLong(entry.index());
            body.appendLong(entry.term());
            body.appendInt(membership.length);
            int at = body.reserve(membership.length);
            body.ownedBuffer().putBytes(at, membership);
        }
    }

    private static MembershipsRecord readMemberships(PayloadReader body, ByteView buffer) throws BadFrameException {
        long groupId = body.readLong();
        long groupUid = body.readLong();
        List<MembershipEntry> entries = new ArrayList<>();
        long before = -1;
        while (body.remaining() > 0) {
            long index = body.readLong();
            long term = body.readLong();
            int length = body.readInt();
            if (index <= before || term < 0 || length < 0 || length > body.remaining()) {
                throw new BadFrameException("a membership at index " + index + " t" + term + " of " + length
                        + " bytes cannot follow index " + before + " with " + body.remaining() + " bytes left");
            }
            entries.add(new MembershipEntry(index, term, MembershipCodec.decode(buffer, body.position(), length)));
            body.advance(length);
            before = index;
        }
        if (entries.isEmpty()) {
            throw new BadFrameException("a group must have at least one membership");
        }
        return new MembershipsRecord(groupId, groupUid, List.copyOf(entries));
    }

    private static SnapshotRecord readSnapshot(PayloadReader body) throws BadFrameException {
        SnapshotRecord snapshot = new SnapshotRecord(
                body.readLong(),
                body.readLong(),
                readName(body),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readLong(),
                body.readBoolean());
        body.requireEnd();
        return snapshot;
    }

    private static StoredRecord read(byte[] bytes) throws BadFrameException {
        ByteView buffer = new ByteView(bytes);
        PayloadReader body = new PayloadReader();
        body.wrap(buffer, 0, bytes.length);
        int version = body.readByte();
        int type = body.readByte();
        int reserved = body.readShort();
        int found = body.readInt();
        int expected = checksum(bytes);
        if (found != expected) {
            throw new BadFrameException(
                    "checksum is " + Integer.toHexString(found) + ", expected " + Integer.toHexString(expected));
        }
        if (version != VERSION || reserved != 0) {
            throw new BadFrameException("version must be " + VERSION + ", found " + version + "." + reserved);
        }
        return read(type, buffer, body);
    }

    private static StoredRecord read(int type, ByteView buffer, PayloadReader body) throws BadFrameException {
        return switch (type) {
            case HOST -> {
                HostRecord host = new HostRecord(body.readShort(), readName(body), readName(body), body.readLong());
                body.requireEnd();
                yield host;
            }
            case PIN -> {
                PinRecord pin = new PinRecord(readName(body), body.readLong());
                body.requireEnd();
                yield pin;
            }
            case PINNED_BY -> {
                PinnedByRecord pinned = new PinnedByRecord(readName(body), body.readLong());
                body.requireEnd();
                yield pinned;
            }
            case GROUP -> {
                long groupId = body.readLong();
                long replicaId = body.readLong();
                long groupUid = body.readLong();
                int kind = body.readByte();
                Membership founding = MembershipCodec.decode(buffer, body.position(), body.remaining());
                yield new GroupRecord(groupId, replicaId, groupUid, kind, founding);
            }
            case ADDRESS -> {
                AddressRecord own = new AddressRecord(readName(body));
                body.requireEnd();
                yield own;
            }
            case QUARANTINE -> {
                QuarantineRecord quarantine = new QuarantineRecord(
                        body.readLong(), body.readLong(), body.readString(Limits.MAX_REASON_BYTES));
                body.requireEnd();
                yield quarantine;
            }
            case REMOVED -> {
                RemovedRecord removed = new RemovedRecord(body.readLong(), body.readLong(), body.readLong());
                body.requireEnd();
                yield removed;
            }
            case FEATURES -> {
                StoredRecord peer = new StoredRecord.FeaturesRecord(readName(body), body.readLong());
                body.requireEnd();
                yield peer;
            }
            case FEATURE_REPORT -> readFeatureReport(body);
            case SESSIONS ->
                new StoredRecord.SessionsRecord(body.readLong(), body.readLong(), body.readBytes(body.remaining()));
            case CLOCK -> readClock(body);
            case REBUILD -> readRebuild(body);
            case DIRECTORY -> readDirectory(body, false);
            case SHARED_STORE -> readDirectory(body, true);
            case READING -> readReading(body);
            case PEER_GROUPS ->
                new StoredRecord.PeerGroupsRecord(body.readName(Limits.MAX_NAME_BYTES), GroupIdRanges.read(body));
            case SETTINGS -> readSettings(body);
            case RETAINED_LOG -> readRetainedLog(body);
            case MEMBERSHIPS -> readMemberships(body, buffer);
            case SNAPSHOT -> readSnapshot(body);
            case OPENING -> readOpening(body);
            case SEEN -> {
                SeenRecord seen = new SeenRecord(readName(body), body.readStorePoint());
                body.requireEnd();
                yield seen;
            }
            default -> throw new BadFrameException("record type " + type + " is not known");
        };
    }

    private static StoredRecord readFeatureReport(PayloadReader body) throws BadFrameException {
        var report = new HostMessage.PeerFeatures(readName(body), body.readLong(), body.readLong(), body.readLong());
        body.requireEnd();
        return new StoredRecord.FeatureReportRecord(report);
    }

    private static String readName(PayloadReader body) throws BadFrameException {
        return body.readName(Limits.MAX_NAME_BYTES);
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, CRC_OFFSET);
        crc.update(bytes, HEADER_LENGTH, bytes.length - HEADER_LENGTH);
        return (int) crc.getValue();
    }
}

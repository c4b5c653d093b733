package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.GroupUid;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.Repair;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.snapshot.SnapshotWriter;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An exported snapshot copied into a host's storage to bootstrap a group. It has the original state, with the identity
 * and membership of the new group.
 *
 * @param group the group record to store
 * @param snapshot the snapshot record to store; the state machine has not installed the snapshot yet
 * @param term the term in which the group starts
 * @param membership the one with which the log starts. Unlike that of the group record, it has the application version
 *     that the snapshot requires, and the name of a group that keeps its id
 */
public record SnapshotImport(GroupRecord group, SnapshotRecord snapshot, long term, MembershipEntry membership) {
    /** A file to import. Its text names it in errors. */
    public record Source(String text, Opener opener) {
        /** Opens the file again for each call. */
        @FunctionalInterface
        public interface Opener {
            StoredFile open() throws IOException;
        }

        public static Source of(Path file) {
            return new Source(file.toString(), () -> FileSnapshotStorage.openFile(file));
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /**
     * Copies {@code file} into {@code storage}, where it is durable when this returns. Blocks.
     *
     * @param founding the new group's configuration
     * @param members its initial members
     * @throws FlotillaException.BadSnapshot if the file is not a whole snapshot of that group
     * @throws FlotillaException.SnapshotFailed if it cannot be written
     */
    public static SnapshotImport copy(
            Source file,
            SnapshotStorage storage,
            String deployment,
            GroupConfig founding,
            Membership members,
            boolean anyGroup) {
        try (StoredFile source = file.opener.open()) {
            SnapshotReader reader = new SnapshotReader(source);
            reader.verify();
            SnapshotHeader header = reader.header();
            if (!anyGroup && header.groupId() != founding.groupId()) {
                throw new FlotillaException.BadSnapshot(
                        file + " is a snapshot of group " + header.groupId() + ", not of group " + founding.groupId(),
                        null);
            }
            // A running host's registry knows the group by the name of its members, whatever id the file has.
            String groupName = (anyGroup ? members : header.membership().membership())
                    .features()
                    .name();
            return write(header, groupName, writer -> writer.finishAs(reader), storage, deployment, founding, members);
        } catch (IOException e) {
            throw unreadableError(file, e);
        }
    }

    /** Checks {@code file} as an import does. Blocks. */
    public static SnapshotInfo verify(Path file) {
        try (StoredFile source = FileSnapshotStorage.openFile(file)) {
            SnapshotReader reader = new SnapshotReader(source);
            reader.verify();
            SnapshotHeader header = reader.header();
            return new SnapshotInfo(header.groupId(), header.index(), header.term(), source.length());
        } catch (IOException e) {
            throw unreadableError(file, e);
        }
    }

    /**
     * Throws unless the disks hold a copy of each file, and each on-disk state once more, because many are unpacked at
     * once. Blocks.
     */
    public static void requireRoom(Collection<Path> files, FileSnapshotStorage storage, @Nullable Path stateDirectory) {
        Map<Path, Long> needed = new TreeMap<>();
        long unpackedBytes = 0;
        for (Path file : files) {
            try (StoredFile source = FileSnapshotStorage.openFile(file)) {
                int kind = new SnapshotReader(source).header().kindCode();
                needed.merge(storage.forImport(kind).directory(), source.length(), Long::sum);
                unpackedBytes += kind == StateMachineKind.ON_DISK.code() ? source.length() : 0;
            } catch (IOException e) {
                throw unreadableError(file, e);
            }
        }
        if (stateDirectory != null && unpackedBytes > 0) {
            needed.merge(stateDirectory, unpackedBytes, Long::sum);
        }
        try {
            DiskSpace.requireAll(needed);
        } catch (IOException e) {
            throw new FlotillaException.SnapshotFailed("cannot import: " + e.getMessage(), e);
        }
    }

    /** Verifies {@code file}, and returns the uid of the group that its import would start. Blocks. */
    public static long uidOf(
            Source file, StateMachineKind kind, int hostVersion, String deployment, long groupId, Membership members) {
        try (StoredFile source = file.opener.open()) {
            SnapshotReader reader = new SnapshotReader(source);
            reader.verify();
            requireKind(file, reader.header().kindCode(), kind);
            requireVersion(file, versionOf(reader.header()), hostVersion);
            return uidOf(reader.header(), deployment, groupId, members);
        } catch (IOException e) {
            throw unreadableError(file, e);
        }
    }

    private static long uidOf(SnapshotHeader was, String deployment, long groupId, Membership members) {
        return GroupUid.ofImport(GroupUid.of(deployment, groupId, members), was.groupUid(), was.index(), was.term());
    }

    static void requireKind(Source file, int kindCode, StateMachineKind expected) {
        if (kindCode != expected.code()) {
            throw new FlotillaException.BadSnapshot(
                    file + " is not a snapshot of a state machine of kind " + expected, null);
        }
    }

    static void requireVersion(Source file, int requiredVersion, int hostVersion) {
        if (requiredVersion > hostVersion) {
            throw new FlotillaException.BadSnapshot(
                    file + " cannot be imported: " + ReplicaHandle.describeMissingUpgrade(requiredVersion, hostVersion),
                    null);
        }
    }

    private static int versionOf(SnapshotHeader header) {
        return header.membership().membership().features().applicationVersion();
    }

    /** An initial membership is always entry 1 of term 1. */
    private static MembershipEntry firstEntry(Membership members, SnapshotHeader was, String name) {
        int version = Math.max(members.features().applicationVersion(), versionOf(was));
        return new MembershipEntry(1, 1, members.withFeatures(GroupFeatures.initial(name, version)));
    }

    private static FlotillaException unreadableError(Object file, IOException cause) {
        return new FlotillaException.BadSnapshot(file + " cannot be imported: " + cause.getMessage(), cause);
    }

    /** Writes the rest of a snapshot file, and returns its length. */
    public interface Body {
        long finish(SnapshotWriter writer) throws IOException;
    }

    /** Writes the first snapshot of a new group, at the index and term of {@code was}. */
    public static SnapshotImport write(
            SnapshotHeader was,
            String groupName,
            Body body,
            SnapshotStorage storage,
            String deployment,
            GroupConfig founding,
            Membership members) {
        long groupId = founding.groupId();
        long groupUid = uidOf(was, deployment, groupId, members);
        SnapshotHeader header = new SnapshotHeader(
                groupId,
                groupUid,
                was.index(),
                was.term(),
                was.commandIndex(),
                was.kindCode(),
                firstEntry(members, was, groupName));
        String name = groupId + "-" + founding.replicaId() + "-" + was.index()
                + (was.kindCode() == StateMachineKind.ON_DISK.code() ? SnapshotRecord.TRANSFER_SUFFIX : "");
        long length;
        long checksum;
        SnapshotStorage target =
                storage instanceof FileSnapshotStorage files ? files.forImport(was.kindCode()) : storage;
        try (NewFile copy = target.create(name)) {
            SnapshotWriter writer = new SnapshotWriter(copy, header);
            length = body.finish(writer);
            checksum = writer.checksum();
            copy.commit();
        } catch (IOException e) {
            throw new FlotillaException.SnapshotFailed("snapshot " + name + " cannot be written: " + e, e);
        }
        // Under the same id, the group reuses the indexes of the writes after the backup, as it does after a repair.
        long term = was.groupId() == groupId ? Repair.nextTerm(was.term(), members.highestReplicaId()) : was.term();
        return new SnapshotImport(
                new GroupRecord(groupId, founding.replicaId(), groupUid, was.kindCode(), members),
                new SnapshotRecord(
                        groupId, groupUid, name, was.index(), was.term(), was.commandIndex(), length, checksum, true),
                term,
                header.membership());
    }

    public int applicationVersion() {
        return membership.membership().features().applicationVersion();
    }

    /** The record of that membership; empty if it is the group record's. */
    public List<WriteBatch.RecordWrite> membershipWrites() {
        return membership.membership().equals(group.initialMembership())
                ? List.of()
                : List.of(new WriteBatch.RecordWrite(
                        RecordKeys.membershipsKey(group.groupId()),
                        RecordCodec.encode(new StoredRecord.MembershipsRecord(
                                group.groupId(), group.groupUid(), List.of(membership())))));
    }

    public HardState hardState() {
        return new HardState(term, 0, snapshot.index());
    }

    /** The write that starts the new replica's log after the snapshot. */
    public LogWrite firstWrite() {
        return new LogWrite(
                new ReplicaKey(group.groupId(), group.replicaId()),
                group.groupUid(),
                1,
                hardState(),
                snapshot.index(),
                List.of(),
                0,
                new LogStart(snapshot.index(), snapshot.term()));
    }
}

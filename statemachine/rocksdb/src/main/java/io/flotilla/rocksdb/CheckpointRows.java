package io.flotilla.rocksdb;

import io.flotilla.snapshot.CorruptSnapshotException;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.directory.DirectoryArchive;
import io.flotilla.statemachine.directory.DirectoryUnpacker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;

/** Reads the rows of a snapshot that a {@link RocksDbStores} has written, for a shared store. Methods block. */
final class CheckpointRows {
    /** The names with which RocksDB's files can begin, in an archive's order. */
    private static final Pattern FIRST_FILE = Pattern.compile("\\d+\\.(sst|blob|log)|CURRENT");

    private static final int BUFFER_BYTES = 256 << 10;

    private CheckpointRows() {}

    /** Reads the first bytes, and throws unless they are those of a checkpoint. */
    static void requireStart(InputStream in) throws IOException {
        if (!FIRST_FILE.matcher(DirectoryArchive.firstName(in)).matches()) {
            throw new IOException("the snapshot holds no rows of RocksDB; a state machine of another type has written"
                    + " it. A group needs the same kind of store on all its hosts");
        }
    }

    /** Unpacks the checkpoint beside the store, whose next open deletes what a crash leaves. */
    static LastApplied read(
            InputStream in, SharedDatabase store, StopSignal stop, SnapshotView.RowSink<IOException> sink)
            throws IOException, StoppedException {
        Path scratch = Files.createDirectory(store.files.path().resolve(store.files.directory.newName("unpacked")));
        try (DirectoryUnpacker unpacker = new DirectoryUnpacker(scratch);
                Verifier verifier = new Verifier(store.options, scratch)) {
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                stop.throwIfStopped();
                store.disk().requireRoomForCopy(store.directory);
                unpacker.write(buffer, 0, count);
            }
            unpacker.finish();
            return verifier.readCheckpoint(stop, sink);
        } catch (DamagedStateException e) {
            throw damaged(e);
        } catch (RocksDBException e) {
            throw Failures.isDamage(e) ? damaged(e) : new IOException("cannot read the snapshot: " + e.getMessage(), e);
        } finally {
            Directories.delete(scratch);
        }
    }

    /** The damage is the snapshot's, and must mark neither the store nor the replica. */
    private static IOException damaged(Exception cause) {
        return new CorruptSnapshotException("the snapshot's checkpoint is damaged: " + cause.getMessage());
    }
}

package io.flotilla.host.names;

import static io.flotilla.host.calls.ServiceCodec.concat;
import static io.flotilla.host.calls.ServiceCodec.longs;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.NamedGroups.Entry;
import io.flotilla.SnapshotInfo;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The calls for named groups. Any host with placement takes them, and forwards them: to the leader of the metadata
 * group, or to the host that a transfer names. Each is safe to repeat. A text has a length byte, and is UTF-8.
 */
public final class NameServices {
    /** The lowest id of a named group. The highest is one below twice this number. */
    public static final long FIRST_ID = 1L << 52;

    /** The bytes of a file in one call. */
    public static final int CHUNK_BYTES = 512 << 10;

    public record Destroy(Entry group, boolean force) {}

    public record Page(String prefix, String after, int limit) {}

    /**
     * @param group the name, and the id that the caller has chosen for the new group
     * @param expectedId the group to replace; 0 if the name must be free
     * @param fingerprint identifies the file's state, so that a repeated call joins the first one
     */
    public record Restore(Entry group, long expectedId, long fingerprint) {}

    public enum Stage {
        /** Nothing is recorded, and the name is as expected. */
        UPLOAD,
        RUNNING,
        DONE,
        /** The new group is destroyed, and the old one still has the name. */
        ABORTED,
        /** The new group is destroyed, and may have had the name before. */
        DESTROYED
    }

    /**
     * Where a restored group starts.
     *
     * @param requiredVersion the application version that the cluster requires
     * @param voters the first one takes the file
     */
    public record Start(int requiredVersion, List<String> voters) {
        public static final Start NONE = new Start(0, List.of());

        public String host() {
            return voters.get(0);
        }
    }

    /** @param start only for {@link Stage#UPLOAD} */
    public record Progress(Stage stage, long groupId, Start start) {}

    /** @param key the new group's id for an upload, and a random number for an export */
    public record Transfer(String host, long key) {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Chunk(Transfer transfer, long fileBytes, long offset, byte[] bytes) {}

    public record Import(Restore restore, Start start) {}

    /** @param failure empty unless the import has failed, in which case its group has not started */
    public record Imported(boolean ended, String failure) {}

    /** @param transfer has no host in the first call, which goes to the group's leader */
    public record Export(Transfer transfer, long groupId) {}

    /**
     * @param snapshot has the index 0 until it is ready
     * @param failure empty unless the host cannot take the snapshot
     */
    public record Exported(String host, SnapshotInfo snapshot, String failure) {}

    /** @param offset negative to end the export */
    public record Read(Transfer transfer, long offset) {}

    private static final ServiceCodec<String> TEXT = new ServiceCodec<>(NameServices::text, NameServices::text);

    public static final ServiceCodec<Entry> ENTRY = new ServiceCodec<>(
            entry -> concat(text(entry.name()), longs(entry.groupId())), in -> new Entry(text(in), in.getLong()));

    private static final ServiceCodec<Restore> RESTORE_CODEC = new ServiceCodec<>(
            each -> concat(ENTRY.encoder().apply(each.group), longs(each.expectedId, each.fingerprint)),
            in -> new Restore(ENTRY.decoder().apply(in), in.getLong(), in.getLong()));

    private static final ServiceCodec<Start> START = new ServiceCodec<>(
            each -> concat(
                    longs(each.requiredVersion), TEXT.repeated().encoder().apply(each.voters)),
            in -> new Start((int) in.getLong(), TEXT.repeated().decoder().apply(in)));

    /** The registry's log stores these bytes too. */
    public static final ServiceCodec<Import> IMPORT_CODEC = new ServiceCodec<>(
            each -> concat(
                    RESTORE_CODEC.encoder().apply(each.restore), START.encoder().apply(each.start)),
            in -> new Import(RESTORE_CODEC.decoder().apply(in), START.decoder().apply(in)));

    private static final ServiceCodec<Transfer> TRANSFER = new ServiceCodec<>(
            each -> concat(text(each.host), longs(each.key)), in -> new Transfer(text(in), in.getLong()));

    private static final ServiceCodec<Stage> STAGE =
            ServiceCodec.oneOf(List.of(Stage.UPLOAD, Stage.RUNNING, Stage.DONE, Stage.ABORTED, Stage.DESTROYED));

    /** The request has the id of a group that the caller could not reach, or 0. The answer is 0 for no group. */
    public static final HostService<Entry, Long> LOOKUP =
            new HostService<>("flotilla.names.lookup", ENTRY, ServiceCodec.LONG);

    /** The request has the id for a new group. The answer is the name's group, or 0 if that id is recorded. */
    public static final HostService<Entry, Long> CREATE =
            new HostService<>("flotilla.names.create", ENTRY, ServiceCodec.LONG);

    /**
     * For the id 0, changes nothing, and answers the id to destroy, or 0. Otherwise it answers once that group is
     * destroyed: with its id, or with 0 if it had been replaced or destroyed before.
     */
    public static final HostService<Destroy, Long> DESTROY = new HostService<>(
            "flotilla.names.destroy",
            new ServiceCodec<>(
                    each -> concat(ENTRY.encoder().apply(each.group), flag(each.force)),
                    in -> new Destroy(ENTRY.decoder().apply(in), in.get() != 0)),
            ServiceCodec.LONG);

    public static final HostService<Page, List<Entry>> LIST = new HostService<>(
            "flotilla.names.list",
            new ServiceCodec<>(
                    page -> concat(text(page.prefix), text(page.after), longs(page.limit)),
                    in -> new Page(text(in), text(in), (int) in.getLong())),
            ENTRY.repeated());

    /** Takes the next step of a restore, and answers its stage. */
    public static final HostService<Restore, Progress> RESTORE = new HostService<>(
            "flotilla.names.restore",
            RESTORE_CODEC,
            new ServiceCodec<>(
                    each -> concat(
                            STAGE.encoder().apply(each.stage),
                            longs(each.groupId),
                            START.encoder().apply(each.start)),
                    in -> new Progress(
                            STAGE.decoder().apply(in),
                            in.getLong(),
                            START.decoder().apply(in))));

    /** Appends a chunk if it is the next one, and answers the bytes that the host has. */
    public static final HostService<Chunk, Long> UPLOAD = new HostService<>(
            "flotilla.names.upload",
            new ServiceCodec<>(
                    each -> concat(
                            TRANSFER.encoder().apply(each.transfer), longs(each.fileBytes, each.offset), each.bytes),
                    in -> new Chunk(
                            TRANSFER.decoder().apply(in), in.getLong(), in.getLong(), ServiceCodec.remaining(in))),
            ServiceCodec.LONG);

    /** Starts to import an upload, unless that has begun. */
    public static final HostService<Import, Imported> IMPORT = new HostService<>(
            "flotilla.names.import",
            IMPORT_CODEC,
            new ServiceCodec<>(
                    each -> concat(flag(each.ended), each.failure.getBytes(UTF_8)),
                    in -> new Imported(in.get() != 0, UTF_8.decode(in).toString())));

    /** Starts an export, unless it has begun. */
    public static final HostService<Export, Exported> EXPORT = new HostService<>(
            "flotilla.names.export",
            new ServiceCodec<>(
                    each -> concat(TRANSFER.encoder().apply(each.transfer), longs(each.groupId)),
                    in -> new Export(TRANSFER.decoder().apply(in), in.getLong())),
            new ServiceCodec<>(
                    each -> concat(
                            text(each.host),
                            longs(
                                    each.snapshot.groupId(),
                                    each.snapshot.index(),
                                    each.snapshot.term(),
                                    each.snapshot.bytes()),
                            each.failure.getBytes(UTF_8)),
                    in -> new Exported(
                            text(in),
                            new SnapshotInfo(in.getLong(), in.getLong(), in.getLong(), in.getLong(), true),
                            UTF_8.decode(in).toString())));

    /** Answers a chunk of an export. */
    public static final HostService<Read, byte[]> READ = new HostService<>(
            "flotilla.names.read",
            new ServiceCodec<>(
                    each -> concat(TRANSFER.encoder().apply(each.transfer), longs(each.offset)),
                    in -> new Read(TRANSFER.decoder().apply(in), in.getLong())),
            ServiceCodec.BYTES);

    private NameServices() {}

    private static byte[] flag(boolean value) {
        return ServiceCodec.BOOLEAN.encoder().apply(value);
    }

    private static byte[] text(String value) {
        byte[] bytes = value.getBytes(UTF_8);
        return concat(new byte[] {(byte) bytes.length}, bytes);
    }

    private static String text(ByteBuffer in) {
        byte[] bytes = new byte[Byte.toUnsignedInt(in.get())];
        in.get(bytes);
        return new String(bytes, UTF_8);
    }
}

package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaResolver;
import io.flotilla.StateHash;
import io.flotilla.config.GroupConfig;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the metadata group: one encoded configuration, and the {@link RegistryState}. A command that
 * holds a configuration is stored if it has the next version number, and its result is the previous version.
 *
 * <p>While the registry is empty, a snapshot is just the configuration. Otherwise it is the byte -1, the i32 length and
 * bytes of the configuration, and the registry. Once names are used, it starts with -2, and they precede the registry.
 */
public final class MetadataMachine implements StateMachine {
    static final StateMachineFactory FACTORY = StateMachineFactory.inMemory((group, replica) -> new MetadataMachine());

    /** A local query. Its function must change nothing, and return nothing that a command changes. */
    record Question(Function<RegistryState, ? extends @Nullable Object> function) {}

    private static final int PAGE_QUERY_BYTES = Long.BYTES + Integer.BYTES;
    private static final byte WITH_REGISTRY = -1;
    private static final byte WITH_NAMES = -2;

    private byte[] config = {};
    private RegistryState registry = new RegistryState();

    /** The query for a page of the registry. Its answer is null until the registry is open. */
    static byte[] pageQuery(long firstGroup, int limit) {
        return ByteBuffer.allocate(PAGE_QUERY_BYTES)
                .putLong(firstGroup)
                .putInt(limit)
                .array();
    }

    /** Adds the metadata group to the application's resolver. */
    public static ReplicaResolver resolver(@Nullable ReplicaResolver application) {
        if (application == null) {
            throw new FlotillaException.InvalidRequest(
                    "placement needs a resolver; set NodeHostConfig.Builder.resolver");
        }
        return new ReplicaResolver() {
            @Override
            public @Nullable StateMachineFactory factory(long groupId) {
                return groupId == Placement.METADATA_GROUP ? FACTORY : application.factory(groupId);
            }

            @Override
            public GroupConfig settings(GroupConfig defaults) {
                return defaults.groupId() == Placement.METADATA_GROUP ? defaults : application.settings(defaults);
            }

            @Override
            public void deleteState(long groupId, long replicaId) throws Exception {
                if (groupId != Placement.METADATA_GROUP) {
                    application.deleteState(groupId, replicaId);
                }
            }
        };
    }

    @Override
    public Result update(Command command) {
        return apply(command.copyBytes(), command.term());
    }

    RegistryState registry() {
        return registry;
    }

    Result apply(byte[] next, long term) {
        long before = ConfigCodec.version(config);
        if (next.length > 0 && next[0] < 0) {
            try {
                return new Result(before, RegistryRecord.encode(registry.apply(ByteBuffer.wrap(next), before, term)));
            } catch (RuntimeException e) {
                return Result.of(before); // a malformed command must not stop the metadata group
            }
        }
        if (ConfigCodec.version(next) == before + 1) {
            config = next;
        }
        return Result.of(before);
    }

    @Override
    public @Nullable Object lookup(Object query) throws IOException {
        if (query instanceof Question question) {
            return question.function.apply(registry);
        }
        if (query instanceof byte[] bytes && bytes.length == PAGE_QUERY_BYTES) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            return registry.open ? registry.page(in.getLong(), in.getInt()) : null;
        }
        if (StateHash.QUERY.equals(query) && !registry.isEmpty()) {
            CRC32C checksum = new CRC32C();
            write(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
            return ByteBuffer.allocate(Long.BYTES).putLong(checksum.getValue()).array();
        }
        return config.clone();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        write(out);
    }

    private void write(OutputStream out) throws IOException {
        if (registry.isEmpty()) {
            out.write(config);
            return;
        }
        DataOutputStream data = new DataOutputStream(out);
        data.writeByte(registry.names.isUsed() ? WITH_NAMES : WITH_REGISTRY);
        data.writeInt(config.length);
        data.write(config);
        registry.write(data);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        restore(in);
    }

    void restore(InputStream in) throws IOException {
        config = in.readAllBytes();
        registry = new RegistryState();
        if (config.length > 0 && (config[0] == WITH_REGISTRY || config[0] == WITH_NAMES)) {
            boolean withNames = config[0] == WITH_NAMES;
            DataInputStream data = new DataInputStream(new ByteArrayInputStream(config, 1, config.length - 1));
            config = data.readNBytes(data.readInt());
            registry = RegistryState.read(data, withNames);
        }
    }
}

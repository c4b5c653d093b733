package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the metadata group: one encoded configuration. A command replaces the configuration if the
 * command carries the next version number. The result is the version before the command.
 */
public final class MetadataMachine implements StateMachine {
    static final StateMachineFactory FACTORY = StateMachineFactory.inMemory((group, replica) -> new MetadataMachine());

    private byte[] config = {};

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
        byte[] next = command.copyBytes();
        long before = ConfigCodec.version(config);
        if (ConfigCodec.version(next) == before + 1) {
            config = next;
        }
        return Result.of(before);
    }

    @Override
    public Object lookup(Object query) {
        return config.clone();
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        out.write(config);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        config = in.readAllBytes();
    }
}

package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.GroupConfig;
import io.flotilla.host.bootstrap.BootstrapService;
import io.flotilla.host.bootstrap.ManualStarts;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.names.NameServices;
import io.flotilla.host.names.RestoreCall;
import io.flotilla.host.replicas.SnapshotImport;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.request.Futures;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies an upload, records its group as pending, starts it on this host, and asks for its other voters. It needs no
 * caller. The group starts only after the registry has accepted it, and its uid names this store, so it starts once.
 */
final class UploadImport {
    private static final Duration REGISTRY_TIMEOUT = Duration.ofMinutes(1);

    /** Fails with {@code BadSnapshot} if no other attempt would import the file. */
    final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

    private final PlacementContext host;
    private final RegistryRequests registry;
    private final String fileName;
    private final NameServices.Import call;
    private final long groupId;
    private final Membership members;

    private volatile SnapshotMeter meter = new SnapshotMeter();
    private volatile long earlierBytes;
    private volatile long groupUid;

    UploadImport(PlacementContext host, RegistryRequests registry, String fileName, NameServices.Import call) {
        this.host = host;
        this.registry = registry;
        this.fileName = fileName;
        this.call = call;
        this.groupId = call.restore().group().groupId();
        this.members = ManualStarts.soleMember(host.network(), 1)
                .withFeatures(GroupFeatures.initial(
                        call.restore().group().name(), call.start().requiredVersion()));
    }

    long progress() {
        return earlierBytes + meter.bytes();
    }

    void start() {
        var unused = Futures.relay(
                blocking(this::verify)
                        .thenCompose(verified -> record())
                        .thenCompose(recorded -> blocking(this::startReplica).exceptionallyCompose(this::abort))
                        .thenRun(this::addVoters),
                ended);
    }

    private CompletableFuture<@Nullable Void> blocking(Consumer<SnapshotImport.Source> step) {
        return host.lifecycle().restarts.runBlocking(measured -> {
            long readBytes = progress();
            meter = measured;
            earlierBytes = readBytes;
            step.accept(new SnapshotImport.Source("the file", () -> measured.open(host.snapshots(), fileName)));
        });
    }

    private void verify(SnapshotImport.Source file) {
        NameServices.Restore restore = call.restore();
        try (StoredFile opened = file.opener().open()) {
            RestoreCall.fingerprint(opened, restore.group().name(), restore.expectedId());
        } catch (IOException e) {
            throw new FlotillaException.BadSnapshot(String.valueOf(e.getMessage()), e);
        }
        groupUid = SnapshotImport.uidOf(
                file,
                resolve().factory().kind(),
                host.network().applicationVersion(),
                host.network().identity().deployment(),
                groupId,
                members);
    }

    private BootstrapService.Resolved resolve() {
        return BootstrapService.resolve(host.resolver(), GroupConfig.founding(groupId, 1, members.voters()));
    }

    private CompletableFuture<?> record() {
        Deadline deadline = new Deadline(host.requests(), REGISTRY_TIMEOUT);
        byte[] body = NameServices.IMPORT_CODEC.encoder().apply(call);
        return deadline.retry(
                        "recording group " + groupId,
                        Outcome.UNKNOWN,
                        () -> registry.decide(RegistryState.RESTORE, groupUid, body, deadline.step()))
                .thenAccept(recorded -> {
                    if (!recorded) {
                        throw Deadline.notYet("the name has changed during the upload");
                    }
                });
    }

    private void startReplica(SnapshotImport.Source file) {
        BootstrapService.Resolved resolved = resolve();
        host.lifecycle().start(resolved.settings(), resolved.factory(), file, members, meter);
    }

    /** If the abort fails, the reconciler finds that this host lacks the group. */
    private CompletableFuture<@Nullable Void> abort(Throwable cause) {
        FlotillaException failure = Futures.toFlotillaException(cause);
        return registry.decide(
                        RegistryState.ABORT_RESTORE,
                        groupId,
                        new byte[0],
                        host.requests().attemptTimeout())
                .handle((aborted, any) -> {
                    throw host.lifecycle().isClosed()
                            ? failure
                            : new FlotillaException.BadSnapshot(String.valueOf(failure.getMessage()), failure);
                });
    }

    /** Placement would do the same in one of its next rounds. */
    private void addVoters() {
        SortedMap<String, MemberSpec> target = new TreeMap<>();
        call.start().voters().forEach(hostId -> target.put(hostId, MemberSpec.voter("")));
        var unused = host.calls().changeMembership(groupId, new MembershipEdit.Replace(target, 1), REGISTRY_TIMEOUT);
    }
}

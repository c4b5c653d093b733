package io.flotilla.sim.fleet.episode;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An operator grows a running group by editing its initial members, so that the new hosts are a majority. Hosts crash,
 * exit after their refusal, and lose links and frames. In the end the operator follows the error's advice.
 */
final class EditedMembers {
    private static final long GROUP = 1;
    private static final long NEW_GROUP = 2;

    private final Episode episode;
    private final Stage stage;
    private final List<String> oldHosts;
    private final List<String> newHosts;
    private final Map<Long, String> edited = new TreeMap<>();
    /** Whether the hosts connect before the group exists. The old hosts must then be up to refuse the new ones. */
    private final boolean connectedBefore;

    private long groupUid;
    private long count;

    private EditedMembers(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
        int oldCount = (int) episode.numbers.pick(1, 2);
        List<String> all = Episode.HOSTS.subList(0, 2 * oldCount + 1);
        this.oldHosts = all.subList(0, oldCount);
        this.newHosts = all.subList(oldCount, all.size());
        all.forEach(hostId -> edited.put(edited.size() + 1L, hostId));
        this.connectedBefore = episode.numbers.chance(30);
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.EDITED_MEMBERS_REFUSED, false)) {
            new EditedMembers(episode).run();
        }
    }

    private void run() {
        stage.setDelays(episode.numbers.pick(0, 0, 40, 80));
        oldHosts.forEach(episode::open);
        if (connectedBefore) {
            newHosts.forEach(episode::open);
            stage.runFor(3_000);
        }
        episode.create(GROUP, GROUP + 1, oldHosts.toArray(String[]::new));
        groupUid = stage.host("h1").groups().uid(GROUP);
        for (long writes = episode.numbers.below(3); writes > 0; writes--) {
            write("h1");
        }
        if (!connectedBefore && episode.numbers.chance(60)) {
            oldHosts.forEach(stage::crash);
            oldHosts.forEach(this::startEdited);
            // New hosts that are slow to start their replicas can ask nothing before the old hosts exit.
            newHosts.forEach(episode.numbers.chance(50) ? this::startEdited : stage::start);
            watch(episode.numbers.pick(10, 100, 500, 2_000, 2_000));
            oldHosts.forEach(stage::crash);
        }
        newHosts.forEach(this::restartEdited);
        watch(episode.numbers.pick(100, 8_000));
        for (int faults = 0; faults < 6; faults++) {
            injectFault();
        }
        watch(8_000);
        followAdvice();
        bootstrapWithAHostDown();
    }

    private void injectFault() {
        String oldHost = any(oldHosts);
        String newHost = any(newHosts);
        long lastsMs = episode.numbers.pick(2, 20, 200, 1_000, 8_000);
        switch (connectedBefore ? 0 : (int) episode.numbers.below(4)) {
            case 0 -> {
                restartEdited(newHost);
                watch(lastsMs);
            }
            case 1 -> { // a supervisor starts a host that exits after its refusal
                restartEdited(oldHost);
                watch(episode.numbers.pick(1, 10, 100, 500));
                stage.crash(oldHost);
                watch(lastsMs);
            }
            case 2 -> {
                stage.partition(List.of(oldHost), List.of(newHost));
                watch(lastsMs);
                stage.setCut(oldHost, newHost, false);
                stage.setCut(newHost, oldHost, false);
            }
            default -> {
                stage.setCut(newHost, oldHost, true);
                watch(lastsMs);
                stage.setCut(newHost, oldHost, false);
            }
        }
    }

    private void followAdvice() {
        if (!connectedBefore) {
            oldHosts.forEach(stage::crash);
            oldHosts.forEach(episode::open);
        }
        episode.until(
                () -> newHosts.stream().allMatch(id -> stage.host(id).groups().uid(GROUP) == 0),
                "a new host keeps its replica");
        write("h1");
        for (String hostId : newHosts) {
            stage.host(hostId).startReplica(GroupConfig.joining(GROUP), episode.machines.apply(hostId));
            episode.await(stage.host("h1").addMember(GROUP, hostId, "", Episode.TIMEOUT));
            episode.require(stage.host(hostId).groups().uid(GROUP) == groupUid, () -> hostId + " has not joined");
            write(hostId);
        }
    }

    private void bootstrapWithAHostDown() {
        stage.runFor(3_000);
        String down = any(List.copyOf(edited.values()));
        stage.crash(down);
        edited.forEach((id, hostId) -> {
            if (!hostId.equals(down)) {
                stage.host(hostId)
                        .startReplica(GroupConfig.founding(NEW_GROUP, id, edited), episode.machines.apply(hostId));
            }
        });
        stage.hosts().values().forEach(host -> episode.await(host.ready(NEW_GROUP, Episode.TIMEOUT)));
    }

    private void restartEdited(String hostId) {
        stage.crash(hostId);
        startEdited(hostId);
    }

    private void startEdited(String hostId) {
        NodeHost host = stage.start(hostId);
        long replicaId = Episode.HOSTS.indexOf(hostId) + 1L;
        try {
            host.startReplica(GroupConfig.founding(GROUP, replicaId, edited), episode.machines.apply(hostId));
        } catch (FlotillaException.InvalidRequest e) {
            episode.require(String.valueOf(e.getMessage()).contains("addMember"), () -> "no remedy in " + e);
        }
    }

    /** Lets time pass, and checks that the edited group gets no leader meanwhile. */
    private void watch(long ms) {
        episode.require(
                !stage.runUntil(() -> newHosts.stream().anyMatch(this::leadsSecondGroup), ms),
                () -> "a second group serves" + episode.describeHosts());
    }

    private boolean leadsSecondGroup(String hostId) {
        NodeHost host = stage.host(hostId);
        long uid = host.groups().uid(GROUP);
        return uid != 0 && uid != groupUid && host.leader(GROUP).isKnown();
    }

    private String any(List<String> hostIds) {
        return hostIds.get((int) episode.numbers.below(hostIds.size()));
    }

    private void write(String hostId) {
        long result = episode.await(stage.host(hostId).sessions().propose(GROUP, new byte[8], Episode.TIMEOUT))
                .value();
        count++;
        episode.require(result == count, () -> "write " + count + " returns " + result);
    }
}

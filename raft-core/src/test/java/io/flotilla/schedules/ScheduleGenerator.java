package io.flotilla.schedules;

import static io.flotilla.schedules.Schedule.MAX_REPLICAS;

import io.flotilla.schedules.Action.Actor;
import io.flotilla.schedules.Action.Argument;
import io.flotilla.schedules.Action.Kind;
import io.flotilla.schedules.Schedule.Setting;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Draws one schedule. It performs each action at once on a group without checks, and so keeps only the actions that
 * have an effect. Each schedule stresses a few kinds of action and omits others (Groce et al., Swarm Testing). It
 * begins with a few {@link StartingStates}, and has periods in which disks stall, and links stall or are faulty.
 */
final class ScheduleGenerator {
    /** The actions with which a period begins. */
    private enum Opening {
        /** At most a lease read on the slowest clock. */
        NONE,
        STARTING_STATE,
        CATCH_UP,
        LEADER_CUT_OFF,
        LATE_ANSWERS
    }

    private static final List<Opening> OPENINGS = List.of(Opening.values());
    private static final List<String> ROLES =
            List.of("vvv", "vvv", "vvv", "vvvl", "vvvll", "vvvvv", "vvvv", "vvw", "vvwl", "vvvvw");
    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final List<Kind> STARTS =
            KINDS.stream().filter(kind -> kind.actor == Actor.GROUP).toList();
    private static final List<Kind> LEASED = List.of(Kind.START_LEASED, Kind.START_LEASE_MISSED);
    private static final List<Kind> DIVERGED = List.of(Kind.START_DIVERGED, Kind.START_TIED, Kind.START_OVERTAKEN);
    private static final List<Kind> LEAVING = List.of(Kind.STEP_DOWN, Kind.CRASH, Kind.RESTART);
    private static final List<Kind> CHANGES = List.of(Kind.CHANGE, Kind.ADD, Kind.REMOVE);
    private static final List<Kind> LINK_FAULTS = List.of(Kind.DROP, Kind.DELAY, Kind.DELIVER_NEWEST);
    private static final List<Kind> REQUESTS = List.of(Kind.PROPOSE, Kind.READ, Kind.CAMPAIGN, Kind.OFFER, Kind.CHANGE);
    /** {@code START_ELECTED} stands for any starting state. */
    private static final List<Kind> INTERRUPTIONS =
            List.of(Kind.STEP_DOWN, Kind.CRASH, Kind.RESTART, Kind.START_ELECTED, Kind.CHANGE, Kind.TRANSFER);

    private static final int LINKS = MAX_REPLICAS * MAX_REPLICAS;
    private static final int MIN_ACTIONS = 30;
    private static final int MAX_ACTIONS = 400;
    private static final int MAX_STARTS = 3;
    private static final int MAX_DRAWS = 10_000;

    private final SplittableRandom random;
    private final Schedule empty;
    private final ScheduleRun run;
    private final Guarantee guarantee;
    private final boolean stressesReads;
    private final boolean hasLeases;
    private final int meanPeriod;
    /** Each kind as often as its weight: those that need a message on a link, and the others. */
    private final List<Kind> linkKinds = new ArrayList<>();

    private final List<Kind> otherKinds = new ArrayList<>();
    private final ArrayDeque<Action> planned = new ArrayDeque<>();

    /** The replica that the last starting state has left behind; 0 for none. */
    private int straggler;

    // Sets of links, with one bit for each; see senderOf and receiverOf.
    private int stalledLinks;
    private int faultyLinks;
    private Kind linkFault = Kind.DROP;
    /** Whether the faulty links spare the messages without entries, as a link does that fails on large packets. */
    private boolean hitsOnlyEntries;
    /** Otherwise half of the messages pass. */
    private boolean hitsEach;
    /** One bit for each replica id. */
    private int stalledDisks;

    /** @param guarantee decides which faults are frequent; the same seed gives each guarantee other schedules */
    ScheduleGenerator(Random seeds, Guarantee guarantee) {
        this.guarantee = guarantee;
        random = new SplittableRandom(seeds.nextLong() + guarantee.name().hashCode());
        Set<Setting> settings = EnumSet.noneOf(Setting.class);
        for (Setting setting : Setting.values()) {
            if (setting == Setting.DEFERRAL ? !oneIn(8) : oneIn(2)) {
                settings.add(setting);
            }
        }
        empty = new Schedule(drawFrom(ROLES), settings, List.of());
        run = new ScheduleRun(empty, Set.of(), Checks.NONE);
        stressesReads = guarantee == Guarantee.LINEARIZABLE_READS;
        hasLeases = stressesReads ? !oneIn(3) : oneIn(10);
        meanPeriod = 20 << random.nextInt(3);
        int calm = 1 << random.nextInt(3);
        for (Kind kind : KINDS) {
            boolean needsLink = kind.actor == Actor.RECEIVER && kind != Kind.DELIVER_DELAYED;
            int weight = weightOf(kind, calm) * (oneIn(10) ? 6 : 1);
            (needsLink ? linkKinds : otherKinds).addAll(Collections.nCopies(weight, kind));
        }
    }

    private int weightOf(Kind kind, int calm) {
        return switch (kind) {
            case START_ELECTED,
                    START_JOINING,
                    START_JOINT,
                    START_COMPACTED,
                    START_DIVERGED,
                    START_TIED,
                    START_OVERTAKEN,
                    START_PROBED,
                    START_LEASED,
                    START_LEASE_MISSED,
                    START_SUPPORTED -> 0;
            case DELIVER -> 400 * calm;
            case DELIVER_ALL -> sometimes(60) * calm;
            case SYNC -> 100 * calm;
            case SYNC_ALL -> sometimes(20) * calm;
            case HEARTBEAT -> 4;
            case PROPOSE -> 1 + sometimes(4);
            case INSTALL -> 10 + sometimes(30);
            case DELIVER_NEWEST, DROP, DUPLICATE -> sometimes(12);
            case DELAY -> sometimes(30);
            case DELIVER_DELAYED -> 4 << random.nextInt(4);
            case DISCONNECT -> sometimes(6);
            case TIMEOUT -> 1 + sometimes(2);
            case ELAPSE -> hasLeases ? 2 + sometimes(2) : sometimes(1);
            case READ -> stressesReads ? 3 + sometimes(3) : sometimes(1);
            case LEASE_READ -> hasLeases ? 6 : 0;
            case SET_LEASE -> hasLeases ? sometimes(1) : 0;
            case SUPPORT -> oneIn(3) ? sometimes(6) : 300;
            case CHANGE, COMPACT, OFFER, LEADER_LOST, SWEEP, REMOVE -> sometimes(2);
            case CRASH, CAMPAIGN, TRANSFER, ADD, LAPSE, SEND_COMMIT, SEND_MATCH -> sometimes(1);
            case RESTART,
                    ELECTION_DUE,
                    ASK_FOR_LEADER,
                    RESUME,
                    OVERDUE,
                    CREDIT,
                    STEP_DOWN,
                    STEP_DOWN_AND_WAIT,
                    RECORD_STORES -> oneIn(4) ? 1 : 0;
        };
    }

    /** Zero, the weight, or twice the weight. */
    private int sometimes(int weight) {
        return new int[] {0, 0, weight, weight, 2 * weight}[random.nextInt(5)];
    }

    Schedule generate() {
        List<Action> actions = new ArrayList<>();
        // Most schedules are short, because the first actions after a starting state find the most mistakes.
        int length = MIN_ACTIONS + random.nextInt(oneIn(4) ? MAX_ACTIONS - MIN_ACTIONS : 2 * MIN_ACTIONS);
        int starts = oneIn(20) ? 0 : 1 + random.nextInt(MAX_STARTS);
        int leasedStart = hasLeases && starts > 0 ? random.nextInt(starts) : -1;
        try {
            for (int i = 0; i < length; i++) {
                if (i == starts || (i > starts && planned.isEmpty() && oneIn(meanPeriod))) {
                    beginPeriod(drawOpening(), i == starts);
                }
                Action next =
                        i < starts ? drawStart(i == leasedStart ? drawFrom(LEASED) : drawStartKind()) : drawEffective();
                actions.add(next);
                run.perform(next);
            }
        } catch (RuntimeException | AssertionError failure) {
            // The property performs the same actions, and reports the failure.
            if (Schedules.passesUnchecked(empty.with(actions))) {
                throw failure;
            }
        }
        return empty.with(actions);
    }

    /** Draws the faults and the first actions of the next period. */
    private void beginPeriod(Opening opening, boolean isFirst) {
        stalledLinks = oneIn(2) ? 0 : drawLinks();
        faultyLinks = oneIn(4) ? drawLinks() : 0;
        linkFault = drawFrom(LINK_FAULTS);
        hitsOnlyEntries = !oneIn(4);
        hitsEach = !oneIn(3);
        stalledDisks = oneIn(2) ? 0 : drawFew();
        ProtocolNode node = run.group().leaderFrom(drawReplica());
        int leader = node == null ? drawReplica() : (int) node.id();
        switch (opening) {
            case NONE -> {
                if (hasLeases) {
                    planned.add(draw(Kind.ELAPSE, leader));
                    planned.add(draw(Kind.LEASE_READ, leader));
                }
            }
            case STARTING_STATE -> planned.add(drawStart(drawStartKind()));
            case CATCH_UP -> letCatchUp(isFirst && straggler != 0 && oneIn(2) ? newestLeader() : leaveBehind(leader));
            case LEADER_CUT_OFF -> cutOff(leader);
            case LATE_ANSWERS -> planLateAnswers(oneIn(3) ? drawReplica() : leader, leader);
        }
    }

    private Opening drawOpening() {
        if (!oneIn(3)) {
            return drawFrom(OPENINGS);
        }
        return switch (guarantee) {
            case ELECTION_SAFETY -> Opening.LEADER_CUT_OFF;
            case LOG_MATCHING, STATE_MACHINE_SAFETY -> Opening.CATCH_UP;
            case LEADER_COMPLETENESS -> Opening.STARTING_STATE;
            case LINEARIZABLE_READS -> Opening.LATE_ANSWERS;
        };
    }

    /** Plans a new straggler, whose log may have a membership that the others lack. Returns the next leader. */
    private int leaveBehind(int leader) {
        if (hasLeases || oneIn(2)) {
            planned.add(draw(hasLeases ? Kind.SET_LEASE : drawFrom(CHANGES), leader));
        }
        Action start = drawStart(oneIn(5) ? Kind.START_COMPACTED : drawFrom(DIVERGED));
        planned.add(start);
        return DIVERGED.contains(start.kind()) ? start.argument() : start.replica();
    }

    /** The straggler's link is faulty while it catches up, and the leader goes on. The other replicas may be slow. */
    private void letCatchUp(int leader) {
        int others = ~(1 << straggler);
        stalledLinks = oneIn(3) ? 0 : linksBetween(others, others);
        stalledDisks = 0;
        faultyLinks = linksBetween(others, ~others);
        planned.add(new Action(Kind.START_PROBED, leader, straggler));
        if (!oneIn(4)) {
            planned.add(draw(Kind.SUPPORT, straggler));
        }
        for (int i = random.nextInt(5); i >= 0; i--) {
            planned.add(draw(hasLeases && oneIn(2) ? Kind.LEASE_READ : Kind.PROPOSE, leader));
        }
    }

    /** Most other replicas notice at once that the leader is cut off. */
    private void cutOff(int leader) {
        stalledLinks = partition(drawFew() | (1 << leader));
        if (hasLeases) {
            planned.add(draw(Kind.ELAPSE, leader));
        }
        for (int id = 1; id <= MAX_REPLICAS; id++) {
            if (!oneIn(4)) {
                planned.add(draw(Kind.LEADER_LOST, id));
            }
        }
        planned.add(draw(Kind.CAMPAIGN, drawStraggler()));
        planned.add(draw(Kind.CAMPAIGN, drawReplica()));
    }

    /** The answers to a request stay in flight while their receiver is interrupted, and repeats the request. */
    private void planLateAnswers(int asker, int leader) {
        boolean byLease = hasLeases && oneIn(2);
        Kind request = byLease ? Kind.LEASE_READ : stressesReads && !oneIn(4) ? Kind.READ : drawFrom(REQUESTS);
        if (byLease) {
            planned.add(draw(Kind.ELAPSE, asker));
        }
        planned.add(draw(request, asker));
        planned.add(draw(Kind.SYNC_ALL, asker));
        for (int id = 1; id <= MAX_REPLICAS; id++) {
            planned.add(new Action(Kind.DELIVER_ALL, asker, id));
            planned.add(draw(Kind.SYNC_ALL, id));
            planned.add(new Action(Kind.DELAY, id, asker));
        }
        Kind interruption = byLease && oneIn(2) ? Kind.ELAPSE : drawFrom(INTERRUPTIONS);
        planned.add(interruption.actor == Actor.GROUP ? drawStart(drawStartKind()) : draw(interruption, asker));
        if (LEAVING.contains(interruption) || oneIn(4)) {
            planned.add(draw(Kind.PROPOSE, leader));
            planned.add(draw(Kind.START_ELECTED, oneIn(3) ? drawReplica() : leader));
        }
        if (oneIn(2)) {
            planned.add(draw(request, asker));
        }
        for (int id = 1; id <= MAX_REPLICAS; id++) {
            planned.add(new Action(Kind.DELIVER_DELAYED, id, asker));
        }
        planned.add(draw(request, asker));
    }

    /** The links of a partition, a random few, or one direction of all links of the leader or the straggler. */
    private int drawLinks() {
        int one = 1 << (oneIn(2) ? drawStraggler() : newestLeader());
        return switch (random.nextInt(4)) {
            case 0 -> linksBetween(one, ~one);
            case 1 -> linksBetween(~one, one);
            case 2 -> partition(drawFew() | (1 << drawReplica()));
            default -> linksBetween(drawFew(), -1) | linksBetween(-1, drawFew());
        };
    }

    private static int partition(int side) {
        return linksBetween(side, ~side) | linksBetween(~side, side);
    }

    private static int linksBetween(int senders, int receivers) {
        int links = 0;
        for (int link = 0; link < LINKS; link++) {
            links |= has(senders, senderOf(link)) && has(receivers, receiverOf(link)) ? 1 << link : 0;
        }
        return links;
    }

    private static int senderOf(int link) {
        return 1 + link / MAX_REPLICAS;
    }

    private static int receiverOf(int link) {
        return 1 + link % MAX_REPLICAS;
    }

    private Kind drawStartKind() {
        Kind kind = drawFrom(STARTS);
        return hasLeases || !LEASED.contains(kind) ? kind : drawFrom(DIVERGED);
    }

    /** A starting state mostly keeps the leader and the straggler of the last one, so that their effects combine. */
    private Action drawStart(Kind kind) {
        int voters = (int) empty.roles().chars().filter(role -> role == 'v').count();
        ProtocolNode newest = run.group().newestLeader();
        int leader = newest == null || oneIn(6) ? 1 + random.nextInt(voters) : (int) newest.id();
        if (kind.argument != Argument.PEER) {
            return draw(kind, leader);
        }
        int peer = DIVERGED.contains(kind) ? 1 + random.nextInt(voters) : drawStraggler();
        peer = peer == leader ? 1 + leader % voters : peer;
        straggler = DIVERGED.contains(kind) ? leader : peer;
        return new Action(kind, leader, peer);
    }

    /** Any initial member if none leads. */
    private int newestLeader() {
        ProtocolNode leader = run.group().newestLeader();
        return leader == null ? 1 + random.nextInt(empty.roles().length()) : (int) leader.id();
    }

    private int drawStraggler() {
        return straggler == 0 || oneIn(4) ? 1 + random.nextInt(empty.roles().length()) : straggler;
    }

    /** Each replica and each link with a message has the same chance. If no action is left, a leader is elected. */
    private Action drawEffective() {
        while (!planned.isEmpty()) {
            Action action = planned.remove();
            if (run.actorOf(action) != null) {
                if (action.kind() == Kind.DELAY || action.kind() == Kind.DELIVER_DELAYED) {
                    planned.addFirst(action); // for all messages of the link
                }
                return action;
            }
        }
        int[] ready = readyLinks();
        int linkWeight = ready.length * linkKinds.size();
        for (int i = 0; i < MAX_DRAWS; i++) {
            Action action = random.nextInt(linkWeight + LINKS * otherKinds.size()) < linkWeight
                    ? drawOnLink(ready[random.nextInt(ready.length)])
                    : draw(drawFrom(otherKinds), drawReplica());
            boolean isSync = action.kind() == Kind.SYNC || action.kind() == Kind.SYNC_ALL;
            if (!(isSync && has(stalledDisks, action.replica())) && run.actorOf(action) != null) {
                return action;
            }
        }
        return drawStart(Kind.START_ELECTED);
    }

    private int[] readyLinks() {
        int[] ready = new int[LINKS];
        int count = 0;
        for (int link = 0; link < LINKS; link++) {
            if (!has(stalledLinks, link)
                    && !run.group().link(senderOf(link), receiverOf(link)).isEmpty()) {
                ready[count++] = link;
            }
        }
        return Arrays.copyOf(ready, count);
    }

    private Action drawOnLink(int link) {
        boolean hasEntries = StartingStates.hasEntries(
                run.group().link(senderOf(link), receiverOf(link)).getFirst());
        boolean isHit = has(faultyLinks, link) && (hasEntries || !hitsOnlyEntries);
        Kind kind = isHit && (hitsEach || oneIn(2)) ? linkFault : drawFrom(linkKinds);
        return new Action(kind, senderOf(link), receiverOf(link));
    }

    private Action draw(Kind kind, int replica) {
        return new Action(kind, replica, drawArgument(kind));
    }

    private <T> T drawFrom(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    private static boolean has(int set, int member) {
        return ((set >> member) & 1) == 1;
    }

    private int drawArgument(Kind kind) {
        return switch (kind.argument) {
            case NONE -> 0;
            case PEER -> drawReplica();
            case CHOICE -> random.nextInt(3);
            case PEERS -> {
                int digits = 0;
                for (int id = 1; id <= MAX_REPLICAS; id++) {
                    boolean isLearner = empty.roles().startsWith("l", id - 1);
                    digits = random.nextInt(3) < (isLearner ? 2 : 1) ? 10 * digits + id : digits;
                }
                yield digits == 0 ? drawReplica() : digits;
            }
        };
    }

    private int drawReplica() {
        return 1 + random.nextInt(MAX_REPLICAS);
    }

    private int drawFew() {
        int half = random.nextInt(2 << MAX_REPLICAS);
        return half & random.nextInt(2 << MAX_REPLICAS);
    }
}

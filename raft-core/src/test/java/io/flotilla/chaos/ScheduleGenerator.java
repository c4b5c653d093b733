package io.flotilla.chaos;

import static io.flotilla.chaos.Schedule.MAX_REPLICAS;

import io.flotilla.chaos.Action.Actor;
import io.flotilla.chaos.Action.Kind;
import io.flotilla.chaos.Schedule.Setting;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Draws one schedule. It performs each action at once on a group without checks, and so keeps only the actions that
 * have an effect. Each schedule stresses a few kinds of action and omits others (Groce et al., Swarm Testing), and has
 * periods in which links or disks stall.
 */
final class ScheduleGenerator {
    private static final List<String> ROLES = List.of("vvv", "vvvl", "vvvll", "vvvvv", "vvvv", "vvw", "vvwl", "vvvvw");
    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final List<Kind> LEASED = List.of(Kind.START_LEASED, Kind.START_LEASE_MISSED);
    private static final int MAX_ACTIONS = 400;
    private static final int MEAN_PERIOD = 40;

    private final Random random;
    private final Schedule empty;
    private final Kind start;
    private final ScheduleRun run;
    /** Each kind as often as its weight. */
    private final List<Kind> kinds = new ArrayList<>();

    private final ArrayDeque<Action> planned = new ArrayDeque<>();

    // Sets of replicas, with one bit for each id.
    private int partition;
    private int stalledDisks;

    /** @param stressesReads whether reads and leases are frequent in every schedule */
    ScheduleGenerator(Random random, boolean stressesReads) {
        this.random = random;
        Set<Setting> settings = EnumSet.noneOf(Setting.class);
        for (Setting setting : Setting.values()) {
            if (setting == Setting.DEFERRAL ? random.nextInt(8) != 0 : random.nextBoolean()) {
                settings.add(setting);
            }
        }
        empty = new Schedule(ROLES.get(random.nextInt(ROLES.size())), settings, List.of());
        run = new ScheduleRun(empty, Set.of(), Checks.NONE);
        List<Kind> starts =
                KINDS.stream().filter(kind -> kind.actor == Actor.GROUP).toList();
        List<Kind> choice = stressesReads && random.nextInt(3) == 0 ? LEASED : starts;
        start = choice.get(random.nextInt(choice.size()));
        int calm = 1 << random.nextInt(3);
        for (Kind kind : KINDS) {
            for (int i = weightOf(kind, calm, stressesReads); i > 0; i--) {
                kinds.add(kind);
            }
        }
    }

    private int weightOf(Kind kind, int calm, boolean stressesReads) {
        boolean leased = LEASED.contains(start);
        return switch (kind) {
            case START_ELECTED,
                    START_JOINING,
                    START_JOINT,
                    START_COMPACTED,
                    START_DIVERGED,
                    START_LEASED,
                    START_LEASE_MISSED,
                    START_SUPPORTED -> 0;
            case DELIVER -> 400 * calm;
            case DELIVER_ALL -> sometimes(60) * calm;
            case SYNC -> 100 * calm;
            case SYNC_ALL -> sometimes(20) * calm;
            case HEARTBEAT -> 4;
            case PROPOSE -> 1 + sometimes(3);
            case INSTALL -> 10 + sometimes(30);
            case DELIVER_NEWEST, DROP, DUPLICATE -> sometimes(12);
            case DISCONNECT -> sometimes(6);
            case TIMEOUT -> 1 + sometimes(2);
            case ELAPSE -> leased ? 2 + sometimes(2) : sometimes(1);
            case READ -> stressesReads ? 3 + sometimes(3) : sometimes(1);
            case LEASE_READ -> leased ? 6 : stressesReads ? sometimes(2) : 0;
            case SET_LEASE -> leased || stressesReads ? sometimes(1) : 0;
            case SUPPORT -> sometimes(6);
            case CHANGE, COMPACT, OFFER, LEADER_LOST, SWEEP -> sometimes(2);
            case REMOVE -> sometimes(2);
            case CRASH, CAMPAIGN, TRANSFER, ADD, LAPSE, SEND_COMMIT -> sometimes(1);
            case RESTART,
                    ELECTION_DUE,
                    ASK_FOR_LEADER,
                    RESUME,
                    SEND_MATCH,
                    OVERDUE,
                    CREDIT,
                    STEP_DOWN,
                    STEP_DOWN_AND_WAIT,
                    RECORD_STORES -> random.nextInt(4) == 0 ? 1 : 0;
        };
    }

    /** Zero, the weight, or twice the weight. */
    private int sometimes(int weight) {
        return new int[] {0, 0, weight, weight, 2 * weight}[random.nextInt(5)];
    }

    Schedule generate() {
        List<Action> actions = new ArrayList<>();
        int length = 1 + random.nextInt(MAX_ACTIONS);
        Action next = random.nextInt(10) == 0 ? drawEffective() : drawStart();
        try {
            while (true) {
                actions.add(next);
                run.perform(next);
                if (actions.size() == length) {
                    break;
                }
                if (actions.size() == 1 || random.nextInt(MEAN_PERIOD) == 0) {
                    beginPeriod();
                }
                next = drawEffective();
            }
        } catch (RuntimeException | AssertionError failure) {
            // The property performs the same actions, and reports the failure.
            if (Schedules.passesUnchecked(empty.with(actions))) {
                throw failure;
            }
        }
        return empty.with(actions);
    }

    /**
     * In a third of the periods, the leader is cut off, and most other replicas notice that at once. Some others begin
     * with a lease read on the slowest clock.
     */
    private void beginPeriod() {
        partition = random.nextBoolean() ? 0 : drawFew() | (1 << drawReplica());
        stalledDisks = random.nextBoolean() ? 0 : drawFew();
        ProtocolNode leader = run.group().leaderFrom(drawReplica());
        if (leader != null && random.nextInt(3) == 0) {
            partition = drawFew() | (1 << leader.id());
            for (int id = 1; id <= MAX_REPLICAS; id++) {
                if (random.nextInt(4) != 0) {
                    planned.add(new Action(Kind.LEADER_LOST, id, 0));
                }
            }
            planned.add(new Action(Kind.CAMPAIGN, drawReplica(), 0));
            planned.add(new Action(Kind.CAMPAIGN, drawReplica(), 0));
        } else if (leader != null && LEASED.contains(start) && random.nextBoolean()) {
            planned.add(new Action(Kind.ELAPSE, (int) leader.id(), drawArgument(Kind.ELAPSE)));
            planned.add(new Action(Kind.LEASE_READ, (int) leader.id(), 0));
        }
    }

    private Action drawStart() {
        int voters = (int) empty.roles().chars().filter(role -> role == 'v').count();
        int leader = 1 + random.nextInt(voters);
        int otherVoter = 1 + (leader + random.nextInt(voters - 1)) % voters;
        return switch (start) {
            case START_COMPACTED -> {
                int size = empty.roles().length();
                yield new Action(start, leader, 1 + (leader + random.nextInt(size - 1)) % size);
            }
            case START_DIVERGED, START_SUPPORTED, START_LEASE_MISSED -> new Action(start, leader, otherVoter);
            default -> new Action(start, leader, drawArgument(start));
        };
    }

    private Action drawEffective() {
        while (true) {
            Kind kind = kinds.get(random.nextInt(kinds.size()));
            Action action = planned.isEmpty() ? new Action(kind, drawReplica(), drawArgument(kind)) : planned.remove();
            if (run.actorOf(action) != null && !isStalled(action)) {
                return action;
            }
        }
    }

    private boolean isStalled(Action action) {
        return switch (action.kind()) {
            case DELIVER, DELIVER_ALL, DELIVER_NEWEST ->
                has(partition, action.replica()) != has(partition, action.argument());
            case SYNC, SYNC_ALL -> has(stalledDisks, action.replica());
            default -> false;
        };
    }

    private static boolean has(int set, int id) {
        return ((set >> id) & 1) == 1;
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

package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.shards.MoodyAccount.Change;
import io.flotilla.shards.MoodyAccount.Operation;
import io.flotilla.shards.MoodyAccount.State;
import io.flotilla.shards.format.Failures;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The calls of the campaign's clients, and the changes that the sink has got. Both must fit one serial order per key.
 */
final class EntityHistory {
    static final String SERIAL = "the committed calls fit a serial model";
    static final String ONCE = "each call takes effect once, or not at all";
    static final String FAILURES = "a failure has seen a committed state";
    static final String TOTAL = "the bank's total holds";
    static final String TIMERS = "timers fire once, in order, and never early";

    static final String REPLIES = "each event gets one reply, in order";
    private static final Pattern SEEN = Pattern.compile("<([0-9]+),(-?[0-9]+)>");

    /** One attempt of a client. A read has an empty name. */
    private static final class Attempt {
        final String account;
        final String call;
        /** The account's highest sequence number that any client had seen when the attempt began. */
        final long floor;

        @Nullable
        State answer;

        @Nullable
        FlotillaException failure;

        Attempt(String account, String call, long floor) {
            this.account = account;
            this.call = call;
            this.floor = floor;
        }
    }

    /** By account, and then by the event's id. */
    private final Map<String, Map<String, Change>> changes = new TreeMap<>();

    private final Map<String, Long> floors = new TreeMap<>();
    private final List<Attempt> attempts = new ArrayList<>();
    private final List<Change> outOfOrder = new ArrayList<>();
    private final Set<String> hungAccounts = new TreeSet<>();

    void onHang(String account) {
        hungAccounts.add(account);
    }

    EventSink sink() {
        return EmittedEvent.sink(event -> onChange(event.as(Change.class).orElseThrow(), event));
    }

    /** A repeated delivery changes nothing. */
    void onChange(Change change, EmittedEvent event) {
        Map<String, Change> own = changes.computeIfAbsent(event.entityId(), any -> new TreeMap<>());
        if (own.put(event.id(), change) == null && own.size() != change.after().sequence()) {
            outOfOrder.add(change);
        }
    }

    long floorOf(String account) {
        return floors.getOrDefault(account, 0L);
    }

    /** Records an attempt. The result completes with its failure, or with null. */
    CompletableFuture<@Nullable FlotillaException> watch(
            String account, String call, Supplier<CompletableFuture<State>> send) {
        Attempt attempt = new Attempt(account, call, floorOf(account));
        attempts.add(attempt);
        return send.get().handle((answer, failure) -> {
            attempt.answer = answer;
            attempt.failure = failure == null ? null : (FlotillaException) Failures.cause(failure);
            floors.merge(account, answer == null ? 0L : answer.sequence(), Math::max);
            return attempt.failure;
        });
    }

    /** Requires that all messages, timers and events have ended. */
    void check(Map<String, State> finalStates, Consumer<String> count) {
        Map<String, List<Change>> histories = new TreeMap<>();
        finalStates.forEach((account, last) -> histories.put(account, serialHistoryOf(account, last)));
        checkAttempts(histories, count);
        histories.values().forEach(history -> checkReplies(history, count));
        checkTotal(finalStates);
        checkTransfers(histories, count);
        histories.values().forEach(history -> checkTimers(history, count));
        assertThat(outOfOrder)
                .as("the first deliveries of a key's events are in order")
                .isEmpty();
    }

    static void checkTotal(Map<String, State> states) {
        assertThat(states.values().stream()
                        .mapToLong(state -> state.balance() + state.fees())
                        .sum())
                .as(TOTAL)
                .isEqualTo(states.size() * MoodyAccount.FIRST_BALANCE);
    }

    private List<Change> serialHistoryOf(String account, State last) {
        List<Change> history = changes.getOrDefault(account, Map.of()).values().stream()
                .sorted(Comparator.comparingLong(change -> change.after().sequence()))
                .toList();
        State state = new State(0, 0, MoodyAccount.FIRST_BALANCE, 0);
        TreeSet<String> tags = new TreeSet<>();
        for (Change change : history) {
            assertThat(change.before())
                    .as("%s: %s of %s", SERIAL, change, account)
                    .isEqualTo(state);
            state = change.after();
            if (change.operation() == Operation.TAG) {
                String tag = change.other().substring(0, change.other().indexOf('['));
                tags.add(tag);
                List<String> first =
                        tags.stream().limit(MoodyAccount.LISTED_TAGS).toList();
                assertThat(change.other()).as(SERIAL).isEqualTo(tag + first);
                if (first.size() == MoodyAccount.LISTED_TAGS) {
                    tags.pollFirst();
                }
            }
        }
        assertThat(last).as("%s: the last state of %s", SERIAL, account).isEqualTo(state);
        return history;
    }

    private void checkAttempts(Map<String, List<Change>> histories, Consumer<String> count) {
        Map<String, Change> commands = new HashMap<>();
        histories.values().stream()
                .flatMap(List::stream)
                .filter(change -> !EnumSet.of(Operation.CREDIT, Operation.REFUND, Operation.FIRE, Operation.REPLY)
                        .contains(change.operation()))
                .forEach(change ->
                        assertThat(commands.put(change.call(), change)).as(ONCE).isNull());
        Map<String, List<Attempt>> byCall = new TreeMap<>();
        for (Attempt attempt : attempts) {
            List<Change> history = Objects.requireNonNull(histories.get(attempt.account));
            if (!attempt.call.isEmpty()) {
                byCall.computeIfAbsent(attempt.call, any -> new ArrayList<>()).add(attempt);
            } else if (attempt.answer != null) {
                checkSeen(MoodyAccount.seen(attempt.answer), attempt.floor, history, SERIAL);
            }
            if (attempt.failure instanceof FlotillaException.CallFailed failure
                    && String.valueOf(failure.getMessage()).contains(attempt.account + "\" has run for")) {
                // No handler has run for this attempt, so it has seen no state.
                assertThat(hungAccounts).as("only a hung key fails as one").contains(attempt.account);
                count.accept("call of a hung key");
            } else if (attempt.failure instanceof FlotillaException.CallFailed failure) {
                checkSeen(String.valueOf(failure.getMessage()), attempt.floor, history, FAILURES);
                count.accept("failed call");
            }
        }
        byCall.forEach((call, own) ->
                checkCall(own, commands.get(call), Objects.requireNonNull(histories.get(own.get(0).account)), count));
    }

    private static void checkCall(
            List<Attempt> own, @Nullable Change applied, List<Change> history, Consumer<String> count) {
        long floor = own.get(0).floor;
        Set<String> rejections = new TreeSet<>();
        for (Attempt attempt : own) {
            if (attempt.answer != null) {
                assertThat(applied == null ? null : applied.after())
                        .as("%s: %s", ONCE, attempt.call)
                        .isEqualTo(attempt.answer);
                assertThat(attempt.answer.sequence()).as(SERIAL).isGreaterThan(floor);
                count.accept(attempt.equals(own.get(0)) ? "answer" : "answer to a repetition");
            } else if (attempt.failure instanceof FlotillaException.Rejected rejection) {
                assertThat(rejection.code())
                        .as("%s: only a rejection is final", FAILURES)
                        .isEqualTo(MoodyAccount.SHORT);
                checkSeen(String.valueOf(rejection.getMessage()), floor, history, FAILURES);
                rejections.add(String.valueOf(rejection.getMessage()));
                count.accept("rejection");
            }
        }
        assertThat(rejections).as("%s: a rejection is stored", ONCE).hasSizeLessThan(2);
        if (!rejections.isEmpty()
                || own.stream()
                        .allMatch(each -> each.failure != null && each.failure.outcome() == Outcome.NOT_APPLIED)) {
            assertThat(applied).as("%s: it has failed", ONCE).isNull();
        }
    }

    private static void checkSeen(String text, long floor, List<Change> history, String invariant) {
        Matcher seen = SEEN.matcher(text);
        assertThat(seen.find()).as("%s: %s", invariant, text).isTrue();
        int sequence = Integer.parseInt(seen.group(1));
        assertThat((long) sequence).as("%s: %s", invariant, text).isBetween(floor, (long) history.size());
        assertThat(Long.parseLong(seen.group(2)))
                .as("%s: %s", invariant, text)
                .isEqualTo(sequence == 0 ? 0 : history.get(sequence - 1).after().token());
    }

    /** Each debit has one credit or one refund, and the credits of a pair are in the order of its debits. */
    private static void checkTransfers(Map<String, List<Change>> histories, Consumer<String> count) {
        Map<String, Change> debits = new HashMap<>();
        histories.values().stream()
                .flatMap(List::stream)
                .filter(change -> change.operation() == Operation.DEBIT)
                .forEach(change -> debits.put(change.call(), change));
        histories.forEach((account, history) -> {
            Map<String, Long> lastDebits = new HashMap<>();
            for (Change change : history) {
                if (change.operation() != Operation.CREDIT && change.operation() != Operation.REFUND) {
                    continue;
                }
                Change debit = Objects.requireNonNullElse(debits.remove(change.call()), change);
                assertThat(debit.operation()).as("%s: %s", ONCE, change).isEqualTo(Operation.DEBIT);
                if (change.operation() == Operation.CREDIT) {
                    Long last = lastDebits.put(change.other(), debit.after().sequence());
                    assertThat(debit.after().sequence())
                            .as("messages are in order")
                            .isGreaterThan(last == null ? 0 : last);
                } else {
                    assertThat(change.other())
                            .as("a returned message names its receiver")
                            .isEqualTo(debit.other());
                }
                count.accept(change.operation() == Operation.CREDIT ? "message" : "returned message");
            }
        });
        assertThat(debits).as(TOTAL).isEmpty();
    }

    private static void checkReplies(List<Change> history, Consumer<String> count) {
        List<String> replies = history.stream()
                .filter(change -> change.operation() == Operation.REPLY)
                .map(Change::call)
                .toList();
        assertThat(replies)
                .as(REPLIES)
                .isEqualTo(history.stream()
                        .filter(change -> change.operation() == Operation.TAG && change.amount() < 0)
                        .map(Change::call)
                        .toList());
        replies.forEach(any -> count.accept("reply"));
    }

    private static void checkTimers(List<Change> history, Consumer<String> count) {
        Map<String, Change> set = new HashMap<>();
        Map<String, String> next = new TreeMap<>();
        for (Change change : history) {
            if (change.operation() == Operation.SCHEDULE) {
                set.put(change.call(), change);
                next.put(change.call(), "2");
            } else if (change.operation() == Operation.CANCEL && next.remove(change.other()) != null) {
                count.accept("cancelled timer");
            } else if (change.operation() == Operation.FIRE) {
                assertThat(next.remove(change.call()))
                        .as("%s: %s", TIMERS, change)
                        .isEqualTo(change.other());
                Change origin = Objects.requireNonNull(set.get(change.call()));
                assertThat(change.timeMs() - origin.timeMs())
                        .as(TIMERS)
                        .isGreaterThanOrEqualTo(Long.parseLong(origin.other()));
                if (change.other().equals("2")) {
                    next.put(change.call(), "1");
                }
                count.accept("fired timer");
            }
        }
        assertThat(next).as(TIMERS).isEmpty();
    }
}

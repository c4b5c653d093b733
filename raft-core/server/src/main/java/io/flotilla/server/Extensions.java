package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.server.internal.BackupHold;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the extensions of a server in their order. */
record Extensions(List<ServerExtension> all, AtomicReference<String> loggedFailure) implements Layers {
    private static final Logger LOG = LoggerFactory.getLogger(Extensions.class);
    private static final int MAX_LINES = 20;

    Extensions(List<ServerExtension> all) {
        this(all, new AtomicReference<>(""));
    }

    @Override
    public @Nullable StateMachineFactory factory(long groupId) {
        return all.stream()
                .flatMap(each -> Stream.ofNullable(each.factory(groupId)))
                .findFirst()
                .orElse(null);
    }

    @Override
    public Map<Long, String> systemGroups() {
        Map<Long, String> names = new TreeMap<>();
        all.forEach(each -> names.putAll(each.systemGroups()));
        return names;
    }

    @Override
    public int applicationVersion() {
        return all.stream().mapToInt(ServerExtension::applicationVersion).max().orElse(0);
    }

    @Override
    public List<Problem> problems() {
        return collect(ServerExtension::problemValues, text -> Problem.of(ProblemKind.EXTENSION, text));
    }

    @Override
    public List<String> warnings() {
        return collect(ServerExtension::warnings, text -> text);
    }

    @Override
    public List<String> pendingWork() {
        return collect(ServerExtension::pendingWork, text -> text);
    }

    @Override
    public Map<Long, String> groupContents() {
        Map<Long, String> contents = new TreeMap<>();
        all.forEach(each -> contents.putAll(each.groupContents()));
        return contents;
    }

    @Override
    public void initialize(Duration timeout) {
        all.forEach(each -> each.initialize(timeout));
    }

    @Override
    public void onRecovery(List<String> survivors, Duration timeout) {
        all.forEach(each -> each.onRecovery(survivors, timeout));
    }

    @Override
    public void beginBackup(Consumer<String> tokens, Duration timeout) {
        all.forEach(each -> tokens.accept(each.beginBackup(timeout)));
    }

    @Override
    public void continueBackup(List<String> tokens, Duration timeout) {
        for (int i = 0; i < Math.min(tokens.size(), all.size()); i++) {
            all.get(i).continueBackup(tokens.get(i), timeout);
        }
    }

    @Override
    public void finishBackup(List<String> tokens, Duration timeout) {
        if (tokens.size() != all.size()) {
            throw new FlotillaException.InvalidRequest("the servers have different extensions; give all the same");
        }
        for (int i = 0; i < tokens.size(); i++) {
            try {
                all.get(i).finishBackup(tokens.get(i), timeout);
            } catch (RuntimeException e) { // as an error that the caller does not retry
                throw new FlotillaException.InvalidRequest("the backup is not valid: " + e.getMessage(), e);
            }
        }
    }

    @Override
    public void abortBackup(List<String> tokens, Duration timeout) {
        for (int i = 0; i < Math.min(tokens.size(), all.size()); i++) {
            all.get(i).abortBackup(tokens.get(i), timeout);
        }
    }

    @Override
    public List<BackupHold> holdForBackup(Duration timeout) {
        List<BackupHold> holds = new ArrayList<>();
        try {
            all.forEach(each -> holds.add(each.holdForBackup(timeout).orElse(new BackupHold("", List.of()))));
        } catch (RuntimeException e) {
            endHold(holds.stream().map(BackupHold::token).toList(), timeout);
            throw e;
        }
        return holds;
    }

    @Override
    public void continueHold(List<String> tokens, Duration timeout) {
        holders(tokens).forEach(i -> all.get(i).continueHold(tokens.get(i), timeout));
    }

    @Override
    public boolean endHold(List<String> tokens, Duration timeout) {
        return holders(tokens)
                .mapToObj(i -> all.get(i).endHold(tokens.get(i), timeout))
                .reduce(true, Boolean::logicalAnd);
    }

    @Override
    public boolean pauseCommands(List<Long> groups, Duration limit) {
        return all.stream().anyMatch(each -> each.pauseCommands(groups, limit));
    }

    @Override
    public void resumeCommands(List<Long> groups) {
        all.forEach(each -> each.resumeCommands(groups));
    }

    private IntStream holders(List<String> tokens) {
        if (tokens.size() > all.size()) {
            throw new FlotillaException.InvalidRequest("the servers have different extensions; give all the same");
        }
        return IntStream.range(0, tokens.size()).filter(i -> !tokens.get(i).isEmpty());
    }

    private <T> List<T> collect(Function<ServerExtension, List<T>> question, Function<String, T> ofFailure) {
        List<T> lines = new ArrayList<>();
        for (ServerExtension each : all) {
            try {
                lines.addAll(List.copyOf(
                        question.apply(each).stream().limit(MAX_LINES).toList()));
            } catch (RuntimeException e) {
                if (!e.toString().equals(loggedFailure.getAndSet(e.toString()))) {
                    LOG.warn("an extension cannot report its problems", e);
                }
                lines.add(ofFailure.apply("an extension cannot report its problems: " + UserExceptions.describe(e)));
            }
        }
        return lines;
    }
}

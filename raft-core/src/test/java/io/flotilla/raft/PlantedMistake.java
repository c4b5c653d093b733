package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/** A bug in the protocol, made by editing a copy of its source, so that the product needs no switch for it. */
enum PlantedMistake {
    SECOND_VOTE(
            "electionSafety",
            1,
            new Edit("Election", "(raft.vote() == 0 && raft.leaderId() == 0)", "raft.leaderId() == 0"),
            new Edit("Raft", "Invariants.check(vote == 0 || vote == candidate,", "Invariants.check(true,")),
    NO_LOG_CHECK_IN_A_VOTE(
            "leaderCompleteness",
            1,
            new Edit("RaftLog", "return lastTerm > lastTerm() ||", "return true || lastTerm > lastTerm() ||")),
    COMMIT_OF_AN_OLD_TERM(
            "leaderCompleteness",
            1,
            new Edit("Leader", "index > log.commit() && log.termAt(index) == raft().term()", "index > log.commit()")),
    ACKNOWLEDGEMENT_BEFORE_THE_SYNC(
            "leaderCompleteness",
            1,
            new Edit("Outbox", "if (message instanceof ReplicateAck || message instanceof", "if (message instanceof")),
    EARLY_READ(
            "linearizableReads",
            1,
            new Edit("LeaderReads", "rounds.confirm(confirmed);", "rounds.confirm(rounds.sequence());")),
    NO_CHECK_OF_THE_PREVIOUS_TERM(
            "logMatching",
            1,
            new Edit(
                    "Follower",
                    "log.termAt(message.previousIndex()) != message.previousTerm()",
                    "message.previousIndex() > log.lastIndex()")),
    APPLY_BEFORE_THE_COMMIT(
            "stateMachineSafety",
            1,
            new Edit("RaftLog", "return Math.min(commit, memory.durableIndex());", "return memory.durableIndex();")),
    JOINT_ELECTION_WITHOUT_THE_OLD_VOTERS(
            "electionSafety",
            1,
            new Edit("Tally", "replicas.incoming(), replicas.outgoing())", "replicas.incoming(), new int[0])")),
    NO_CHECK_OF_A_SNAPSHOTS_TERM(
            "logMatching",
            1,
            new Edit("RaftLog", "index > commit && termAt(index) != term", "index > commit && index > lastIndex()")),
    DEFERRED_ACKNOWLEDGEMENT_BEFORE_THE_SYNC(
            "leaderCompleteness",
            1,
            new Edit("DeferredInputs", "blockCount - (lastWriteId - durableWriteId);", "blockCount;")),
    DEFERRED_ACKNOWLEDGEMENT_AFTER_A_TRUNCATION(
            "leaderCompleteness",
            9,
            new Edit(
                    "Outbox",
                    "hold(heldForWrite, new Held(ack, writeId));",
                    "hold(heldForWrite, new Held(ack, writeId)); wasDeferred.add(ack);"),
            new Edit(
                    "Outbox",
                    "if (message.term() >= term) {",
                    "if (message.term() >= term || wasDeferred.contains(message)) {"),
            new Edit(
                    "Outbox",
                    "private boolean hasUnflushed;",
                    "private boolean hasUnflushed; ArrayList<Message> wasDeferred = new ArrayList<>();")),
    VOTE_WITHOUT_THE_DEFERRED_ENTRIES(
            "leaderCompleteness",
            26,
            new Edit(
                    "Election",
                    "raft.log().isUpToDate(message.lastIndex(), message.lastTerm());\n        if (granted)",
                    "raft.log().isUpToDate(message.lastIndex() + raft.justAdopted, message.lastTerm());\n        if (granted)"),
            new Edit("Raft", "    long applyLagNs;", "long applyLagNs; long justAdopted;"),
            new Edit(
                    "Raft",
                    "        trimMemory();\n        Invariants.checkIndexOrder(this);",
                    "trimMemory(); justAdopted = 0;"),
            new Edit(
                    "DeferredInputs",
                    "raft.onDeferredContact(leaderId, term, heardNs);",
                    "raft.onDeferredContact(leaderId, term, heardNs); raft.justAdopted = lastIndex - raft.log().lastIndex();")),
    LEASE_OF_AN_UNINFORMED_VOTER(
            "linearizableReads", 6, new Edit("LeaderLease", "answered[i] = informed[i] && ", "answered[i] = ")),
    LEASE_AFTER_A_TRANSFER("linearizableReads", 1, new Edit("Leader", "reads().lease.disable();", "")),
    LEASE_WITHOUT_A_MARGIN_FOR_DRIFT(
            "linearizableReads", 1, new Edit("LeaderLease", "durationNs - durationNs / 10", "durationNs")),
    LEASE_FROM_THE_ANSWER(
            "linearizableReads",
            9,
            new Edit("LeaderLease", "heldSinceNs = roundSentNs;", "heldSinceNs = raft.leaseClock().nowNs();")),
    DEFERRED_APPEND_AFTER_AN_OLD_TAIL("logMatching", 3, new Edit("DeferredInputs", "&& log.lastTerm() == term", "")),
    ACKNOWLEDGEMENT_OF_AN_OLD_TERM(
            "leaderCompleteness",
            5,
            new Edit(
                    "Raft",
                    "if (message.term() < term) {",
                    "if (message.term() < term && !(message instanceof Message.ReplicateAck)) {"));

    private record Edit(String type, String right, String wrong) {}

    /** The method of {@link ProtocolProperties} that must find the mistake. */
    final String property;

    /** A seed with which one of the property's first schedules finds the mistake. */
    final long seed;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<Edit> edits;

    PlantedMistake(String property, long seed, Edit... edits) {
        this.property = property;
        this.seed = seed;
        this.edits = List.of(edits);
    }

    /** Compiles the edited classes into a directory, and returns a loader of the protocol and its tests with them. */
    URLClassLoader plant(Path directory) throws IOException {
        Path sources = Path.of(System.getProperty("project.basedir"), "src/main/java/io/flotilla/raft");
        List<String> arguments = new ArrayList<>(
                List.of("-proc:none", "-cp", System.getProperty("java.class.path"), "-d", directory.toString()));
        for (Edit edit : edits) {
            Path copy = directory.resolve(edit.type + ".java");
            if (!Files.exists(copy)) {
                arguments.add(
                        Files.copy(sources.resolve(edit.type + ".java"), copy).toString());
            }
            String source = Files.readString(copy);
            assertThat(source.indexOf(edit.right))
                    .as("%s.java must have \"%s\" once; adapt the mistake to the source", edit.type, edit.right)
                    .isNotNegative()
                    .isEqualTo(source.lastIndexOf(edit.right));
            Files.writeString(copy, source.replace(edit.right, edit.wrong));
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .as("the compiler's exit code")
                .isZero();
        return new ProtocolLoader(directory.toUri().toURL(), locationOf(Raft.class), locationOf(getClass()));
    }

    private static URL locationOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    /** Loads its own copies of the protocol and of its driver, and shares all other classes. */
    private static final class ProtocolLoader extends URLClassLoader {
        ProtocolLoader(URL... path) {
            super(path, PlantedMistake.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("io.flotilla.raft.") && !name.startsWith("io.flotilla.schedules.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }
}

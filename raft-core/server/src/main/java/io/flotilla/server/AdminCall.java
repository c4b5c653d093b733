package io.flotilla.server;

import static io.flotilla.ClientAccess.Role.ADMIN;
import static io.flotilla.ClientAccess.Role.READER;

import io.flotilla.ClientAccess;
import io.flotilla.CommandFailure;
import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.server.internal.BackupHold;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The calls of {@link ClusterAdmin}. Each is a host call whose request is a {@link Request} in JSON, and whose answer
 * is JSON in gzip, or plain bytes. Names and fields are part of the protocol: a change needs a new name.
 */
record AdminCall<R>(String name, ClientAccess.Role role, Class<R> answer) {
    static final AdminCall<Done> PING = of("ping", READER, Done.class);
    static final AdminCall<ClusterStatus.Report> REPORT = of("report", READER, ClusterStatus.Report.class);
    static final AdminCall<ClusterStatus> STATUS = of("status", READER, ClusterStatus.class);
    /** Takes {@link Request#ofPage}. */
    static final AdminCall<Groups> GROUPS = of("groups", READER, Groups.class);

    /** Takes {@link Request#ofGroup}. */
    static final AdminCall<GroupState> GROUP_STATE = of("group-state", READER, GroupState.class);

    static final AdminCall<Reasons> CHECK_STOP = of("check-stop", READER, Reasons.class);
    /** The first round takes {@link Request#ofDuration}, with the time of all rounds. */
    static final AdminCall<Ids> DRAIN = of("drain", ADMIN, Ids.class);

    static final AdminCall<Init> INIT = of("init", ADMIN, Init.class);
    /** {@code text} is the server. Answers whether it had been removed. */
    static final AdminCall<Boolean> READMIT = of("readmit", ADMIN, Boolean.class);

    /** Takes {@link Request#ofGroup}. Answers the risk unless {@code force} is set. */
    static final AdminCall<Risk> ABANDON = of("abandon", ADMIN, Risk.class);

    static final AdminCall<Done> UNDRAIN = of("undrain", ADMIN, Done.class);
    /** Takes {@link Request#ofDuration}. */
    static final AdminCall<Done> OPEN_RESERVE = of("open-reserve", ADMIN, Done.class);
    /** {@code text} is the server. Answers the risk if there is one and {@code force} is not set. */
    static final AdminCall<Risk> REMOVE = of("remove", ADMIN, Risk.class);
    /** Takes {@link Request#ofGroup}. */
    static final AdminCall<ConsistencyReport> CHECK = of("check", ADMIN, ConsistencyReport.class);
    /** {@code text} is a group id, or empty for all. */
    static final AdminCall<Rebuilds> REBUILD = of("rebuild", ADMIN, Rebuilds.class);

    static final AdminCall<Rebuilds> REBUILDS = of("rebuilds", ADMIN, Rebuilds.class);
    static final AdminCall<Resumed> RESUME = of("resume", ADMIN, Resumed.class);
    /** Takes {@link Request#ofVersion}. */
    static final AdminCall<Done> REQUIRE_VERSION = of("require-version", ADMIN, Done.class);

    static final AdminCall<BackupPlan> BEGIN_BACKUP = of("begin-backup", ADMIN, BackupPlan.class);
    /** {@code texts} are the tokens of the plan. */
    static final AdminCall<Done> CONTINUE_BACKUP = of("continue-backup", ADMIN, Done.class);
    /** {@code texts} are the tokens of the plan. */
    static final AdminCall<Finished> FINISH_BACKUP = of("finish-backup", ADMIN, Finished.class);
    /** {@code texts} are the tokens of the plan. */
    static final AdminCall<Done> ABORT_BACKUP = of("abort-backup", ADMIN, Done.class);

    static final AdminCall<Holds> HOLD = of("hold", ADMIN, Holds.class);
    /** {@code texts} are the tokens of the holds. */
    static final AdminCall<Done> CONTINUE_HOLD = of("continue-hold", ADMIN, Done.class);
    /** {@code texts} are the tokens of the holds. Answers whether none has lapsed. */
    static final AdminCall<Boolean> END_HOLD = of("end-hold", ADMIN, Boolean.class);
    /** Takes {@link Request#ofExport}. Repeat it until it is done. {@link #EXPORT_CUT} then opens the cut. */
    static final AdminCall<Export> CUT = of("cut", ADMIN, Export.class);
    /**
     * Takes {@link Request#ofGroups}; see {@link CommandPause}. Answers the last entry of each that the server leads.
     */
    static final AdminCall<Positions> PAUSE = of("pause", ADMIN, Positions.class);
    /** Takes {@link Request#ofGroups}. */
    static final AdminCall<Done> END_PAUSE = of("end-pause", ADMIN, Done.class);
    /** Takes {@link Request#ofGroups}. Answers the term and the applied index of each replica after its cut. */
    static final AdminCall<Positions> CUT_ALL = of("cut-all", ADMIN, Positions.class);
    /** As {@link #EXPORT}, but fails if the server has no cut of this name. */
    static final AdminCall<Export> EXPORT_CUT = of("export-cut", ADMIN, Export.class);
    /** Keeps the cuts whose names start with {@code text}, or ends them if {@code force} is set. */
    static final AdminCall<Done> KEEP_CUTS = of("keep-cuts", ADMIN, Done.class);
    /** The answer may contain users' data. */
    static final AdminCall<Failures> FAILURES = of("command-failures", ADMIN, Failures.class);

    /** Takes {@link Request#ofExport}. Repeat it until the export is done. */
    static final AdminCall<Export> EXPORT = of("export", ADMIN, Export.class);
    /** Takes {@link Request#ofChunk}. */
    static final AdminCall<byte[]> READ_EXPORT = of("read-export", ADMIN, byte[].class);

    /** Takes {@link Request#ofChunk}; see {@link LargeAnswers}. */
    static final AdminCall<byte[]> READ_ANSWER = of("read-answer", READER, byte[].class);

    static final AdminCall<Done> END_EXPORT = of("end-export", ADMIN, Done.class);

    /**
     * The arguments of every call.
     *
     * @param server the one that must serve it, to which another passes it on; empty for any
     */
    record Request(
            String server, long timeoutMs, long number, int limit, String text, List<String> texts, boolean force) {
        static final Request NONE = new Request("", 1, 0, 0, "", List.of(), false);

        Request {
            Objects.requireNonNull(server, "server");
            Objects.requireNonNull(text, "text");
            texts = List.copyOf(texts);
        }

        static Request ofGroup(long groupId) {
            return of(groupId, "");
        }

        static Request ofPage(long firstGroupId, int limit) {
            return new Request("", 1, firstGroupId, limit, "", List.of(), false);
        }

        static Request ofVersion(int version) {
            return of(version, "");
        }

        static Request ofDuration(Duration duration) {
            return of(duration.toMillis(), "");
        }

        static Request ofText(String text) {
            return of(0, text);
        }

        static Request ofTokens(List<String> tokens) {
            return new Request("", 1, 0, 0, "", tokens, false);
        }

        /** @param prefix begins the name of each cut, and the group id ends it */
        static Request ofGroups(String prefix, List<Long> groups) {
            return new Request(
                    "", 1, 0, 0, prefix, groups.stream().map(String::valueOf).toList(), false);
        }

        static Request ofExport(String name, long groupId) {
            return of(groupId, name);
        }

        static Request ofChunk(String export, long offset) {
            return of(offset, export);
        }

        private static Request of(long number, String text) {
            return new Request("", 1, number, 0, text, List.of(), false);
        }

        /** Of {@link #ofGroup} and {@link #ofExport}, and the first of {@link #ofPage}. */
        long groupId() {
            return number;
        }

        /** Of {@link #ofGroups}. */
        List<Long> groupIds() {
            return texts.stream().map(Long::valueOf).toList();
        }

        /** Of {@link #ofVersion}. */
        long version() {
            return number;
        }

        /** Returns the duration of a request from {@link #ofDuration}. */
        Duration duration() {
            return Duration.ofMillis(number);
        }

        /** Of {@link #ofChunk}. */
        long offset() {
            return number;
        }

        Request withForce(boolean value) {
            return new Request(server, timeoutMs, number, limit, text, texts, value);
        }

        Request to(String target, Duration timeout) {
            return new Request(target, timeout.toMillis(), number, limit, text, texts, force);
        }

        /** The time for the server's own work, which leaves some for the answer. */
        Duration timeout() {
            long capped = Math.min(timeoutMs, Duration.ofDays(1).toMillis());
            return Duration.ofMillis(Math.max(1, capped - Math.min(1_000, capped / 5)));
        }
    }

    record Done() {}

    record Failures(List<CommandFailure> commands) {}

    record Position(long term, long index) {}

    /** @param byGroup null if no extension of the server pauses commands */
    record Positions(@Nullable SortedMap<Long, Position> byGroup) {}

    record Holds(List<BackupHold> byExtension) {}

    /** @param ask the initial member that creates the cluster's id, if the caller must ask that one; otherwise empty */
    record Init(boolean created, String ask) {}

    record Groups(List<GroupStatus> groups) {}

    record Ids(List<Long> groups) {}

    record Reasons(SortedMap<Long, String> byGroup) {}

    /** @param text empty if the operation was carried out */
    record Risk(String text) {}

    /**
     * The rebuilds that one run of a server was asked for.
     *
     * @param job changes when the server restarts, or begins anew after all were done
     * @param obstacle what the current ones last waited for
     */
    record Rebuilds(String job, int pending, int done, SortedMap<Long, String> failures, String obstacle) {}

    record Resumed(List<Long> started, SortedMap<Long, String> failures) {}

    /**
     * @param tokens one of each {@link ServerExtension}
     * @param hasNames whether the cluster has ever had a named group
     */
    record BackupPlan(
            String deployment,
            int replicas,
            List<Long> groups,
            List<Long> destroyed,
            List<String> tokens,
            boolean hasNames) {}

    /** @param requiredVersion read after the exports, so that it is no lower than theirs */
    record Finished(int requiredVersion) {}

    /**
     * @param hang why an export that is not done will not end; otherwise empty
     */
    record Export(boolean done, long index, long bytes, String hang) {}

    private static <R> AdminCall<R> of(String name, ClientAccess.Role role, Class<R> answer) {
        return new AdminCall<>("flotilla.admin.v1." + name, role, answer);
    }

    byte[] encode(R value) {
        if (value instanceof byte[] plain) {
            return plain;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(Json.encode(value));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    R decode(byte[] bytes) {
        if (answer.equals(byte[].class)) {
            return answer.cast(bytes);
        }
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            return Json.decode(in.readAllBytes(), answer);
        } catch (IOException e) {
            throw new FlotillaException.InvalidRequest("malformed answer to " + name + ": " + e, e);
        }
    }
}

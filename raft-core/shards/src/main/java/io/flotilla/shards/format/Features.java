package io.flotilla.shards.format;

/**
 * When a service turns on timers, events, index terms and request ids.
 *
 * <p><b>Safety.</b> Release 0.7 ignores {@code Step.Enable}, and would then diverge silently. So that step needs all
 * servers to run a later release, and holds only under an application version that no build on 0.7 has: such a build
 * stops applying before it. A new service has no such build, so it leaves all versions to the application. The first
 * group is enabled before it gets keys, and a move enables its target, so hidden rows reach only groups that know them.
 *
 * <p>Until then, a command that uses a feature is undone. That is safe only if no build on 0.7 applies it instead, so a
 * replica stops at such a command while it knows of a member on 0.7. The fixed build then applies it as that member
 * has.
 *
 * <p><b>Format 3</b> needs no version. A group first records a feature bit of the engine in its membership, which
 * release 0.8 cannot read, so no such replica reaches the {@code Step.Upgrade} that follows. A move upgrades its target
 * first. Until then, a command that uses a message, the date or a sort key is undone, under the same rule about older
 * members.
 *
 * <p><b>Format 4</b> is turned on in the same way, by a further bit and {@code Step.RaiseFormat}. A rejected message
 * then returns to its sender, a receiver keeps its log of deleted receipts by age, and a call that needs heap in
 * proportion to its key is refused. Until then, entries do what they did in release 0.9, so no command waits for it.
 *
 * <p><b>Format 5</b> is turned on as format 4 is, but only for entities. It adds the replies to events, marks the
 * returned messages that have found no handler, logs the release of a skipped message, and lets a reused request id
 * tell of a rejection.
 *
 * <p><b>Recorded calls</b> are chosen when a service is created. Each group gets format 4 and {@code Step.RecordCalls}
 * before its first keys. What an entry does depends on that stored flag alone, and never on the build.
 *
 * @param version the application version that an enabled group requires; 0 for a new service, and {@link #NONE} if the
 *     service enables nothing by itself
 */
public record Features(int version) {
    public static final int NONE = -1;
    public static final Features OFF = new Features(NONE);
    public static final Features NEW_SERVICE = new Features(0);

    /** Whether groups that already have keys may be enabled. */
    public boolean adopted() {
        return version > 0;
    }

    /** Whether a group that requires this application version will enable itself. */
    public boolean isDueAt(int requiredVersion) {
        return adopted() && requiredVersion >= version;
    }
}

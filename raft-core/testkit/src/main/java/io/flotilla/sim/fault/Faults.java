package io.flotilla.sim.fault;

import io.flotilla.sim.SimHost;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All kinds of fault. */
public final class Faults {
    static final long MS = 1_000_000;

    /** In the order in which they were added. Seeds depend on this order. */
    public static final List<FaultKind> ALL = List.of(
            new ProcessEnds("crash", SimHost::crash),
            new PowerFailure(),
            HostFaults.PAUSE,
            HostFaults.SLOW,
            HostFaults.CLOCK_RATE,
            new Split(),
            HostFaults.ISOLATE,
            LinkFaults.ONE_WAY,
            HostFaults.MUTE,
            HostFaults.DEAF,
            new Bridge(),
            new Line(),
            LinkFaults.LOSS,
            LinkFaults.REPEAT,
            LinkFaults.DISORDER,
            LinkFaults.DELAY,
            LinkFaults.CLOG,
            LinkFaults.FLIP_FRAME,
            LinkFaults.RESET,
            LinkFaults.HALF_OPEN,
            HostFaults.STALL,
            HostFaults.FULL,
            HostFaults.SYNC_FAILS,
            HostFaults.FLIP_READ,
            HostFaults.WIPE,
            new StopReplica(),
            new Transfer(),
            LinkFaults.CUT_FRAME,
            LinkFaults.NARROW,
            HostFaults.HANG,
            new ProcessEnds("kill", SimHost::kill),
            new Impostor(),
            HostFaults.MACHINE_THROWS,
            new ProcessEnds("close", SimHost::close),
            LinkFaults.STRAY_DIAL,
            HostFaults.LOSE_MACHINE,
            HostFaults.FLIP_RECORD,
            HostFaults.MACHINE_SYNC_FAILS,
            HostFaults.HIDE_LOG,
            HostFaults.WIPE_FOUNDER,
            MemberFaults.RECONFIGURE,
            MemberFaults.CHANGE_MEMBER,
            HostFaults.ROLL_BACK,
            LinkFaults.REFUSE);

    private Faults() {}

    /** The kind of that name; null for none. */
    public static @Nullable FaultKind named(String name) {
        for (FaultKind kind : ALL) {
            if (kind.name().equals(name)) {
                return kind;
            }
        }
        return null;
    }
}

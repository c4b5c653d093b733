package io.flotilla.sim.fault;

import io.flotilla.sim.Link;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.World;

/** Faults of the one-way link between two hosts. */
final class LinkFaults {
    /** Cuts a link in one direction. */
    static final SimpleFault ONE_WAY =
            link("one-way", (link, nowNs, own) -> link.cut(nowNs + own[0] * Faults.MS), Parameter.ms(10, 3000));

    /** Drops messages. Not with TCP semantics, where a live connection loses nothing. */
    static final SimpleFault LOSS = link(
                    "loss",
                    (link, nowNs, own) -> link.lose(own[0], nowNs + own[1] * Faults.MS),
                    new Parameter("percent", 1, 60),
                    Parameter.ms(10, 3000))
            .in(LinkFaults::isMessageByMessage);

    /** Duplicates messages. Not with TCP semantics. */
    static final SimpleFault REPEAT = link(
                    "repeat",
                    (link, nowNs, own) -> link.repeat(own[0], nowNs + own[1] * Faults.MS),
                    new Parameter("percent", 1, 60),
                    Parameter.ms(10, 3000))
            .in(LinkFaults::isMessageByMessage);

    /** Reorders messages. Not with TCP semantics. */
    static final SimpleFault DISORDER = link(
                    "disorder", (link, nowNs, own) -> link.disorder(nowNs + own[0] * Faults.MS), Parameter.ms(10, 3000))
            .in(LinkFaults::isMessageByMessage);

    /** Adds latency. */
    static final SimpleFault DELAY = link(
            "delay",
            (link, nowNs, own) -> link.delay(own[0] * 1000, nowNs + own[1] * Faults.MS),
            new Parameter("more-us", 100, 300_000),
            Parameter.ms(10, 3000));

    /** Holds frames, and delivers them together. */
    static final SimpleFault CLOG =
            link("clog", (link, nowNs, own) -> link.clog(nowNs + own[0] * Faults.MS), Parameter.ms(10, 2000));

    /** Limits the frames in flight. Further sends are rejected. */
    static final SimpleFault NARROW = link(
            "narrow",
            (link, nowNs, own) -> link.narrow(own[0], nowNs + own[1] * Faults.MS),
            new Parameter("frames", 1, 5),
            Parameter.ms(10, 2000));

    /** Flips one bit of the next frame. */
    static final SimpleFault FLIP_FRAME = link("flip-frame", (link, nowNs, own) -> link.flipNext());

    /** Breaks a connection in the middle of its next frame. The receiver must discard the partial frame. */
    static final SimpleFault CUT_FRAME = link("cut-frame", (link, nowNs, own) -> link.cutNext());

    /** Resets a connection, losing its frames in flight. */
    static final SimpleFault RESET =
            SimpleFault.link("reset", (world, from, to, own) -> world.network().reset(from, to));

    /** Drops frames silently, until the connection times out. */
    static final SimpleFault HALF_OPEN = SimpleFault.link("half-open", LinkFaults::halfOpen, Parameter.ms(10, 1500));

    /**
     * Resets a connection, and routes the next attempt to another host, as with a reassigned address. That host must
     * be refused.
     */
    static final SimpleFault STRAY_DIAL = SimpleFault.link("stray-dial", (world, from, to, own) -> {
        world.network().link(from, to).strayNext();
        world.network().reset(from, to);
        return true;
    });

    /** Resets the connections between two live hosts, and refuses new ones: in one direction, or in both. */
    static final SimpleFault REFUSE =
            SimpleFault.link("refuse", LinkFaults::refuse, new Parameter("directions", 1, 2), Parameter.ms(10, 3000));

    private LinkFaults() {}

    /** A fault that changes a link's state at once. */
    private interface OnLink {
        void happen(Link link, long nowNs, long[] own);
    }

    private static SimpleFault link(String name, OnLink fault, Parameter... own) {
        return SimpleFault.link(
                name,
                (world, from, to, numbers) -> {
                    fault.happen(world.network().link(from, to), world.nowNs(), numbers);
                    return true;
                },
                own);
    }

    private static boolean isMessageByMessage(Shape shape) {
        return !shape.is(Setting.TCP);
    }

    private static boolean refuse(World world, long from, long to, long[] own) {
        long untilNs = world.nowNs() + own[1] * Faults.MS;
        world.network().refuse(from, to, untilNs);
        if (own[0] == 2) {
            world.network().refuse(to, from, untilNs);
        }
        return true;
    }

    private static boolean halfOpen(World world, long from, long to, long[] own) {
        world.network().link(from, to).blackHole(world.nowNs() + own[0] * Faults.MS);
        world.after(own[0] * Faults.MS, () -> world.network().reset(from, to));
        return true;
    }
}

package io.flotilla.transport;

import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One round of connection attempts to a host. It tries each address in order, and each IP address that a name resolves
 * to. Names are resolved again in every round. The last address that worked is tried first. Owned by the event loop.
 */
final class DialRound {
    /** A configured address, and one IP address that it resolves to. */
    record Target(HostAddress dialled, InetAddress resolved) {
        /** Parses the result of {@link #text}; null for any other address. */
        static @Nullable Target parse(String text) {
            int slash = text.indexOf('/');
            if (slash < 1) {
                return null;
            }
            try {
                HostAddress ip = HostAddress.parse(text.substring(slash + 1));
                InetAddress literal = ip.literal();
                return literal == null
                        ? null
                        : new Target(new HostAddress(text.substring(0, slash), ip.port()), literal);
            } catch (IllegalArgumentException e) {
                return null;
            }
        }

        /** {@code name/ip:port}. The name stays, because a load balancer may route by the server name of TLS. */
        String text() {
            return dialled.host() + "/" + new HostAddress(resolved.getHostAddress(), dialled.port());
        }
    }

    /** The most IP addresses that are tried per name. */
    private static final int MAX_OF_NAME = 32;

    private static final int MAX_PROBLEMS = 8;

    private final List<HostAddress> addresses;
    private final @Nullable Target reachedLast;
    private final ArrayDeque<HostAddress> names;
    private final ArrayDeque<Target> targets = new ArrayDeque<>();
    private final Set<String> problems = new LinkedHashSet<>();

    /**
     * @param addresses in order of preference
     * @param reachedLast the target of the last established connection; null if unknown
     */
    DialRound(List<HostAddress> addresses, @Nullable Target reachedLast) {
        this.addresses = addresses;
        this.reachedLast = reachedLast;
        this.names = new ArrayDeque<>(addresses);
        if (reachedLast != null && names.remove(reachedLast.dialled())) {
            names.addFirst(reachedLast.dialled());
        }
    }

    /** A round that needs no lookup. */
    static DialRound of(Target only) {
        DialRound round = new DialRound(List.of(), null);
        round.add(only);
        return round;
    }

    /** The targets that are resolved, and have not been tried. */
    List<Target> untried() {
        return List.copyOf(targets);
    }

    /** Whether this round tries exactly the given addresses. */
    boolean hasAddresses(List<HostAddress> others) {
        return addresses.equals(others);
    }

    /**
     * Passes the next target to {@code whenKnown}, or null if all were tried. The callback runs on {@code loop},
     * possibly before this returns.
     */
    void next(Dialler dialler, EventLoop loop, Consumer<@Nullable Target> whenKnown) {
        if (!targets.isEmpty() || names.isEmpty()) {
            whenKnown.accept(targets.poll());
            return;
        }
        HostAddress name = names.remove();
        dialler.resolve(name, loop, (found, problem) -> {
            if (found.isEmpty()) {
                recordFailure("cannot look up " + name.host() + ": " + problem);
            }
            found.stream().limit(MAX_OF_NAME).forEach(address -> add(new Target(name, address)));
            next(dialler, loop, whenKnown);
        });
    }

    private void add(Target target) {
        if (target.equals(reachedLast)) {
            targets.addFirst(target);
        } else {
            targets.addLast(target);
        }
    }

    /** Records a failed attempt. */
    void recordFailure(String problem) {
        if (problems.size() < MAX_PROBLEMS) {
            problems.add(problem);
        }
    }

    /** Describes the failed attempts. */
    String describeFailures() {
        return String.join("; ", problems);
    }
}

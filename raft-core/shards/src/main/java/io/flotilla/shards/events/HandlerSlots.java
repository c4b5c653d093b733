package io.flotilla.shards.events;

import io.flotilla.shards.EventSink;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits the event handlers that run on a host, and shares that limit between the types of event. A free slot goes to
 * the waiting type that holds the fewest, and equal types take turns. Within a type, the order is FIFO. Thread safe.
 *
 * <p>A type that holds no slot may start one call even if all are taken, so slow types never stop another one.
 *
 * <p>A call that has timed out holds no slot. It counts towards a larger limit of its type until it returns, so a
 * provider that hangs keeps a bounded number of threads.
 */
public final class HandlerSlots {
    /** Each of several types leaves this fraction of the slots to the others. */
    private static final int RESERVE_DIVISOR = 8;

    /** The running calls of a type, with those that have timed out, are at most this many times the slots. */
    private static final int CALLS_PER_SLOT = 4;

    private static final class Type {
        final String name;
        final Set<Ticket> waiting = new LinkedHashSet<>();
        int held;
        /** The calls that still run, although their slots were released. */
        int late;

        long lastGrant;

        Type(String name) {
            this.name = name;
        }
    }

    /** A request for a slot, and then the slot. Its owner must {@link #release} it. */
    final class Ticket {
        private final Type type;
        private Runnable onGranted = () -> {};
        private boolean granted;
        private boolean released;
        private int running;

        private Ticket(Type type) {
            this.type = type;
        }

        String type() {
            return type.name;
        }

        boolean isGranted() {
            synchronized (HandlerSlots.this) {
                return granted;
            }
        }

        /** False once the call has timed out, although it may still run. */
        boolean isHeld() {
            synchronized (HandlerSlots.this) {
                return granted && !released;
            }
        }

        /** Wraps application code that runs in this slot, and may outlast it. */
        EventSink.Handler counting(EventSink.Handler handler) {
            return event -> {
                addRunning(1);
                try {
                    handler.accept(event);
                } finally {
                    addRunning(-1);
                }
            };
        }

        /** Frees the slot, or leaves the queue. Call it once. */
        void release() {
            synchronized (HandlerSlots.this) {
                released = true;
                if (granted) {
                    held--;
                    type.held--;
                    type.late += running;
                    grant();
                } else {
                    type.waiting.remove(this);
                }
            }
        }

        private void addRunning(int calls) {
            synchronized (HandlerSlots.this) {
                running += calls;
                if (released) {
                    type.late += calls;
                    grant();
                }
            }
        }
    }

    private static final Comparator<Type> NEXT =
            Comparator.<Type>comparingInt(type -> type.held).thenComparingLong(type -> type.lastGrant);

    private final int slots;
    private final int slotsOfType;
    private final long callsOfType;

    // Guarded by this.
    private final Map<String, Type> types = new LinkedHashMap<>();
    private int held;
    private long grants;

    public HandlerSlots(int slots, int types) {
        this.slots = slots;
        this.slotsOfType = types > 1 ? slots - slots / RESERVE_DIVISOR : slots;
        this.callsOfType = (long) CALLS_PER_SLOT * slots;
    }

    /** @param onGranted runs under a lock, and not if the ticket is granted at once */
    synchronized Ticket request(String type, Runnable onGranted) {
        Ticket ticket = new Ticket(types.computeIfAbsent(type, Type::new));
        ticket.type.waiting.add(ticket);
        grant();
        ticket.onGranted = onGranted;
        return ticket;
    }

    /** Whether calls that have timed out keep this type from getting any slot. */
    synchronized boolean isHung(String type) {
        return types.computeIfAbsent(type, Type::new).late >= callsOfType;
    }

    /** Why the events of this type wait, and the remedy. */
    synchronized String describe(String name) {
        Type type = types.computeIfAbsent(name, Type::new);
        return (type.held + type.late) + " of their calls run on this server, which has " + slots + " slots"
                + (type.late > 0
                        ? ", and " + type.late + " of those have timed out; give them a timeout, or restart this server"
                        : "; check the systems that the handlers call, or raise the concurrency");
    }

    private boolean mayStart(Type type) {
        return !type.waiting.isEmpty()
                && type.held + type.late < callsOfType
                && (type.held == 0 || (type.held < slotsOfType && held < slots));
    }

    private void grant() {
        while (true) {
            Type next = types.values().stream().filter(this::mayStart).min(NEXT).orElse(null);
            if (next == null) {
                return;
            }
            Ticket ticket = next.waiting.iterator().next();
            next.waiting.remove(ticket);
            next.held++;
            next.lastGrant = ++grants;
            held++;
            ticket.granted = true;
            ticket.onGranted.run();
        }
    }
}

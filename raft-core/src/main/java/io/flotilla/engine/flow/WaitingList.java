package io.flotilla.engine.flow;

import org.jspecify.annotations.Nullable;

/**
 * The waiters of one priority. Responses as a whole get as many bytes as all other messages, because their requesters
 * would time out before each of many groups had had its turn. Not thread safe.
 */
final class WaitingList {
    final FairQueue responses = new FairQueue();
    final FairQueue others = new FairQueue();
    /** The bytes by which responses are ahead. Only turns for which both queues competed count. */
    private long leadBytes;

    boolean isEmpty() {
        return size() == 0;
    }

    int size() {
        return responses.size() + others.size();
    }

    /** As {@link FairQueue#remove}. */
    @Nullable
    Waiter remove() {
        if (responses.isEmpty() || others.isEmpty()) {
            return (responses.isEmpty() ? others : responses).remove();
        }
        boolean responds = leadBytes + responses.nextBytes() <= others.nextBytes();
        long bytes = responds ? responses.nextBytes() : -others.nextBytes();
        Waiter waiter = (responds ? responses : others).remove();
        leadBytes += waiter == null ? 0 : bytes;
        return waiter;
    }

    void removeObsolete() {
        responses.removeObsolete();
        others.removeObsolete();
    }
}

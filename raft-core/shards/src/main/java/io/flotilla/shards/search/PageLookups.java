package io.flotilla.shards.search;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.shards.partition.Queries;
import org.jspecify.annotations.Nullable;

/** Runs the application's query on the keys of one page of a search, and tells when the page's time is up. */
public final class PageLookups {
    /** A page holds a read thread, and the reads behind it, for about this long. */
    private static final long PAGE_MS = 100;
    /** The overhead of a page with one match, beyond the key and the answer. */
    private static final int FRAMING_BYTES = 20;

    private final Queries queries;
    private final CallWatch watch;
    private final long startMs;

    /** Starts the time of a page. */
    public PageLookups(Queries queries, CallWatch watch) {
        this.queries = queries;
        this.watch = watch;
        this.startMs = watch.nowMs();
    }

    boolean isTimeUp() {
        return watch.nowMs() - startMs >= PAGE_MS;
    }

    /** Throws if the answer and its key do not fit into {@code maxBytes}. */
    byte @Nullable [] lookUp(FindQuery query, PartitionView partition, int maxBytes) throws Exception {
        byte[] answer = queries.lookUp(query.query().clone(), partition);
        if (answer != null && (long) answer.length + partition.key().length + FRAMING_BYTES > maxBytes) {
            throw new FlotillaException.PayloadTooBig("the answer has " + answer.length
                    + " bytes, but maxMessageBytes leaves room for "
                    + (maxBytes - partition.key().length - FRAMING_BYTES) + "; ask for less, or raise that setting");
        }
        return answer;
    }
}

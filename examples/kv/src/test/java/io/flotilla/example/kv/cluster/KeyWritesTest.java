package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvValue;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** The result of a batch after the session cache has dropped its result. */
class KeyWritesTest {
    private static final KvBatch.Op PUT = new KvBatch.Op(KvBatch.Kind.PUT, new byte[] {'a'}, new byte[1]);
    private static final KvBatch.Op GET = new KvBatch.Op(KvBatch.Kind.GET, new byte[] {'b'});

    private static List<OpResult> withLostResult(KvBatch.Op... ops) {
        return KeyWrites.failed(
                3,
                new KvBatch(List.of(ops), KvBatch.ANY_REVISION, 100),
                new CompletionException(new FlotillaException.ResultUnavailable("gone")));
    }

    @Test
    void putBesideAGetIsUnknownBecauseTheGroupMayHaveRefusedIt() {
        assertThat(withLostResult(PUT, GET))
                .extracting(result -> requireNonNull(result.failure()).outcome())
                .containsExactly(Outcome.UNKNOWN, Outcome.NOT_APPLIED);
    }

    @Test
    void putsAloneSucceedWithoutARevision() {
        assertThat(withLostResult(PUT, PUT)).hasSize(2).containsOnly(new OpResult(KvValue.ABSENT, null));
    }
}

package io.flotilla.compatibility.orders;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.springframework.http.MediaType.APPLICATION_NDJSON_VALUE;

import io.flotilla.compatibility.orders.Model.AddStock;
import io.flotilla.compatibility.orders.Model.Command;
import io.flotilla.compatibility.orders.Model.Get;
import io.flotilla.compatibility.orders.Model.Pay;
import io.flotilla.compatibility.orders.Model.Place;
import io.flotilla.compatibility.orders.Model.State;
import io.flotilla.compatibility.orders.Model.Status;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecs;
import io.flotilla.shards.KeyedCommand;
import io.flotilla.shards.LoadFailedException;
import io.flotilla.shards.LoadReport;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedShards;
import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The HTTP API. The {@code Idempotency-Key} of a request is the request id of its commands. */
@RestController
class Routes {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final String ONCE = "Idempotency-Key";
    private static final JsonCodec<Entry> ENTRY = JsonCodecs.of(Entry.class);
    private static final JsonCodec<Line> LINE = JsonCodecs.of(Line.class);

    record Entry(String id, State state) {
        static Entry of(MatchPage.Match<State> match) {
            return new Entry(match.keyText(), match.answer());
        }
    }

    record Page(List<Entry> orders, @Nullable String next) {}

    record Line(String id, Place order) {
        Line {
            Objects.requireNonNull(id, "a line needs an id");
            Objects.requireNonNull(order, "a line needs an order");
        }
    }

    /** @param rejected the lines whose order existed already */
    record Loaded(long placed, long rejected, List<String> failures, boolean complete) {}

    private final TypedShards<Command, Get, State> orders;

    Routes(Shards shards) {
        orders = TypedShards.of(shards, Model.CODEC);
    }

    @PostMapping("/orders/{id}")
    CompletableFuture<ResponseEntity<State>> place(
            @PathVariable String id, @RequestHeader(ONCE) String requestId, @RequestBody Place order) {
        return orders.propose(id, requestId, order, TIMEOUT).thenApply(Routes::okOrConflict);
    }

    @PostMapping("/orders/{id}/payment")
    CompletableFuture<ResponseEntity<State>> pay(@PathVariable String id, @RequestHeader(ONCE) String requestId) {
        return orders.propose(id, requestId, new Pay(), TIMEOUT).thenApply(Routes::okOrConflict);
    }

    @GetMapping("/orders/{id}")
    CompletableFuture<ResponseEntity<State>> order(@PathVariable String id) {
        return orders.read(id, new Get(), TIMEOUT).thenApply(ResponseEntity::ofNullable);
    }

    @PostMapping("/stock/{item}")
    CompletableFuture<State> addStock(
            @PathVariable String item, @RequestHeader(ONCE) String requestId, @RequestBody AddStock added) {
        return orders.propose(Orders.STOCK + item, requestId, added, TIMEOUT);
    }

    @GetMapping("/stock/{item}")
    CompletableFuture<ResponseEntity<State>> stock(@PathVariable String item) {
        return order(Orders.STOCK + item);
    }

    @GetMapping("/customers/{customer}/orders")
    CompletableFuture<Page> newest(
            @PathVariable String customer,
            @RequestParam(defaultValue = "20") int limit,
            @RequestParam(required = false) @Nullable String after) {
        return orders.search(customer)
                .descending()
                .limit(limit)
                .after(after)
                .timeout(TIMEOUT)
                .run(new Get())
                .thenApply(
                        page -> new Page(page.matches().stream().map(Entry::of).toList(), page.nextText()));
    }

    @GetMapping("/export")
    void export(HttpServletResponse response) throws IOException {
        response.setContentType(APPLICATION_NDJSON_VALUE);
        try (var all = orders.stream(null, new Get())) {
            for (var entries = all.map(Entry::of).iterator(); entries.hasNext(); ) {
                response.getOutputStream().write(ENTRY.encode(entries.next()));
                response.getOutputStream().write('\n');
            }
        }
    }

    /** A line that is not valid ends the load with 400. Correct it, and repeat the whole request. */
    @PostMapping(path = "/import", consumes = APPLICATION_NDJSON_VALUE)
    Loaded load(@RequestHeader(ONCE) String requestId, InputStream body) {
        var rows = new BufferedReader(new InputStreamReader(body, UTF_8))
                .lines()
                .filter(text -> !text.isBlank())
                .map(text -> LINE.decode(text.getBytes(UTF_8)))
                .map(line -> new KeyedCommand<Command>(line.id(), requestId, line.order()));
        AtomicLong rejected = new AtomicLong();
        LoadReport<?> report;
        try {
            report = orders.proposeAll(
                    rows, 256, TIMEOUT, (row, state) -> rejected.addAndGet(isRejected(state) ? 1 : 0));
        } catch (LoadFailedException e) {
            report = e.report();
        }
        List<String> failures = report.failures().stream()
                .map(failure -> failure.command().key() + ": " + failure.cause().getMessage())
                .toList();
        return new Loaded(report.applied() - rejected.get(), rejected.get(), failures, report.complete());
    }

    private static ResponseEntity<State> okOrConflict(State result) {
        return ResponseEntity.status(isRejected(result) ? 409 : 200).body(result);
    }

    private static boolean isRejected(State result) {
        return result.status() == Status.REJECTED;
    }
}

package io.flotilla.example.orders;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.springframework.http.MediaType.APPLICATION_NDJSON_VALUE;

import io.flotilla.FlotillaException;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.orders.Order.Place;
import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecException;
import io.flotilla.json.JsonCodecs;
import io.flotilla.shards.KeyedCommand;
import io.flotilla.shards.LoadFailedException;
import io.flotilla.shards.LoadReport;
import io.flotilla.shards.MatchPage;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.bind.annotation.ExceptionHandler;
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

    /** The API has one shape for an order, a stock and a rejection. Only an order has a customer and a date. */
    record Body(
            String status,
            @Nullable String customer,
            @Nullable String item,
            long quantity,
            @Nullable Instant placed) {
        static Body of(Order.State order) {
            return new Body(order.status().name(), order.customer(), order.item(), order.quantity(), order.placed());
        }

        static Body of(Stock.State stock) {
            return new Body("STOCK", null, null, stock.quantity(), null);
        }
    }

    record Entry(String id, Body state) {
        static Entry ofOrder(MatchPage.Match<Order.State> match) {
            return new Entry(match.keyText(), Body.of(match.answer()));
        }

        static Entry ofStock(MatchPage.Match<Stock.State> match) {
            return new Entry("stock/" + match.keyText(), Body.of(match.answer()));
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
    record Loaded(long placed, long rejected, List<String> failures, boolean complete, boolean inputLeft) {}

    private final EntityClient<Order> orders;
    private final EntityClient<Stock> stocks;

    Routes(EntityClient<Order> orders, EntityClient<Stock> stocks) {
        this.orders = orders.withTimeout(TIMEOUT);
        this.stocks = stocks.withTimeout(TIMEOUT);
    }

    @PostMapping("/orders/{id}")
    CompletableFuture<Body> place(
            @PathVariable String id, @RequestHeader(ONCE) String requestId, @RequestBody Place order) {
        return orders.call(id, requestId, order).thenApply(Body::of);
    }

    @PostMapping("/orders/{id}/payment")
    CompletableFuture<Body> pay(@PathVariable String id, @RequestHeader(ONCE) String requestId) {
        return orders.call(id, requestId, new Order.Pay()).thenApply(Body::of);
    }

    @GetMapping("/orders/{id}/payment")
    CompletableFuture<Body> awaitPayment(@PathVariable String id) {
        return orders.query(id, new Order.Outcome()).thenApply(Body::of);
    }

    @ExceptionHandler(FlotillaException.StillWaiting.class)
    ResponseEntity<Body> stillUnpaid() {
        return ResponseEntity.noContent().build();
    }

    @GetMapping("/orders/{id}")
    CompletableFuture<ResponseEntity<Body>> order(@PathVariable String id) {
        return orders.query(id, new Order.Get())
                .thenApply(order -> ResponseEntity.of(Optional.ofNullable(order).map(Body::of)));
    }

    @PostMapping("/stock/{item}")
    CompletableFuture<Body> addStock(
            @PathVariable String item, @RequestHeader(ONCE) String requestId, @RequestBody Stock.Add added) {
        return stocks.call(item, requestId, added).thenApply(Body::of);
    }

    @GetMapping("/stock/{item}")
    CompletableFuture<ResponseEntity<Body>> stock(@PathVariable String item) {
        return stocks.query(item, new Stock.Get())
                .thenApply(stock -> ResponseEntity.of(Optional.ofNullable(stock).map(Body::of)));
    }

    @GetMapping("/customers/{customer}/orders")
    CompletableFuture<Page> newest(
            @PathVariable String customer,
            @RequestParam(defaultValue = "20") int limit,
            @RequestParam(required = false) @Nullable String after) {
        return orders.search(customer, Order.Get.class)
                .descending()
                .limit(limit)
                .after(after)
                .run(new Order.Get())
                .thenApply(page ->
                        new Page(page.matches().stream().map(Entry::ofOrder).toList(), page.nextText()));
    }

    @GetMapping("/export")
    void export(HttpServletResponse response) throws IOException {
        response.setContentType(APPLICATION_NDJSON_VALUE);
        write(orders.export(new Order.Get()).map(Entry::ofOrder), response);
        write(stocks.export(new Stock.Get()).map(Entry::ofStock), response);
    }

    /** A line that is not valid ends the load with 400. Correct it, and repeat the whole request. */
    @PostMapping(path = "/import", consumes = APPLICATION_NDJSON_VALUE)
    Loaded load(@RequestHeader(ONCE) String requestId, InputStream body) {
        // Latin-1 keeps the bytes, so the codec can refuse malformed UTF-8.
        LineNumberReader reader = new LineNumberReader(new InputStreamReader(body, ISO_8859_1));
        AtomicLong blanks = new AtomicLong();
        // The blank lines before the command with each index, so that a failure's index gives its line.
        TreeMap<Long, Long> blanksBefore = new TreeMap<>(Map.of(0L, 0L));
        Stream<KeyedCommand<Place>> rows = reader.lines()
                .filter(text -> {
                    if (text.isBlank()) {
                        blanksBefore.put(reader.getLineNumber() - blanks.incrementAndGet(), blanks.get());
                    }
                    return !text.isBlank();
                })
                .map(text -> decode(text, reader.getLineNumber()))
                .map(line -> new KeyedCommand<>(line.id(), requestId, line.order()));
        LoadReport<?> report;
        try {
            report = orders.load(rows, 256);
        } catch (LoadFailedException e) {
            report = e.report();
        }
        List<String> failures = report.failures().stream()
                .map(failure -> "%s: %s (line %s)"
                        .formatted(
                                failure.command().key(),
                                failure.cause().getMessage(),
                                failure.index()
                                        + 1
                                        + blanksBefore
                                                .floorEntry(failure.index())
                                                .getValue()))
                .toList();
        return new Loaded(report.applied(), report.rejected(), failures, report.complete(), report.inputLeft());
    }

    @ExceptionHandler(FlotillaException.Rejected.class)
    ResponseEntity<Body> conflict() {
        return ResponseEntity.status(409).body(new Body("REJECTED", null, null, 0, null));
    }

    /**
     * After a 503, the caller repeats its request with the same {@code Idempotency-Key}. Throws if an export has begun,
     * so that its connection breaks, and the caller sees that it is incomplete.
     */
    @ExceptionHandler({FlotillaException.class, HttpMessageNotReadableException.class})
    void answer(RuntimeException e, HttpServletResponse response) throws IOException {
        boolean mayPass = e instanceof FlotillaException && !(e instanceof FlotillaException.InvalidRequest);
        boolean isBug = e instanceof FlotillaException.CallFailed || e instanceof FlotillaException.LookupFailed;
        int status = isBug ? 500 : mayPass ? 503 : 400;
        response.sendError(e instanceof FlotillaException.RequestIdReused ? 422 : status, e.getMessage());
    }

    private static Line decode(String text, int number) {
        try {
            return LINE.decode(text.getBytes(ISO_8859_1));
        } catch (JsonCodecException e) {
            throw new FlotillaException.InvalidRequest("line " + number + ": " + e.getMessage(), e);
        }
    }

    private static void write(Stream<Entry> all, HttpServletResponse response) throws IOException {
        try (all) {
            for (var entries = all.iterator(); entries.hasNext(); ) {
                response.getOutputStream().write(ENTRY.encode(entries.next()));
                response.getOutputStream().write('\n');
            }
        }
    }
}

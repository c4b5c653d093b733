package io.flotilla.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.spring.FlotillaTest;
import io.flotilla.spring.TestClock;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.mock.web.MockHttpServletResponse;

/** The HTTP API, on shards in memory. The demo calls it on real servers. */
@Tag("long")
@FlotillaTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {"spring.main.lazy-initialization=true", "spring.main.banner-mode=off"})
class RoutesTest {
    private final HttpClient http = HttpClient.newHttpClient();
    private final TestClock clock;
    private final int port;

    RoutesTest(@Autowired TestClock clock, @LocalServerPort int port) {
        this.clock = clock;
        this.port = port;
    }

    @Test
    void repeatedRequestGetsItsFirstAnswer() throws Exception {
        String first = post("/orders/once", "k1", order("ada", 2));
        clock.advance(Duration.ofSeconds(1));

        assertThat(first).startsWith("200").contains("\"placed\":\"2020-01-01T");
        assertThat(post("/orders/once", "k1", order("ada", 2))).isEqualTo(first);
        assertThat(post("/orders/once", "k1", order("ada", 3))).startsWith("422");
        assertThat(post("/orders/once", "k2", order("ada", 2)))
                .isEqualTo(
                        "409 {\"status\":\"REJECTED\",\"customer\":null,\"item\":null,\"quantity\":0,\"placed\":null}");
        assertThat(post("/orders/once/payment", "k3", "")).startsWith("200");
        assertThat(get("/orders/once")).contains("\"PAID\"");
    }

    @Test
    void stockIsAddedOnce() throws Exception {
        post("/stock/jam", "k", "{\"quantity\":5}");
        post("/stock/jam", "k", "{\"quantity\":5}");

        assertThat(get("/stock/jam"))
                .isEqualTo("200 {\"status\":\"STOCK\",\"customer\":null,\"item\":null,\"quantity\":5,\"placed\":null}");
        assertThat(get("/export")).contains("{\"id\":\"stock/jam\",\"state\":{\"quantity\":5,\"status\":\"STOCK\"}}\n");
        assertThat(get("/stock/none")).startsWith("404");
    }

    @Test
    void newestOrdersComeFirstInPages() throws Exception {
        for (String id : new String[] {"n1", "n2", "n3"}) {
            post("/orders/" + id, "k", order("bob", 1));
            clock.advance(Duration.ofSeconds(1));
        }
        String first = get("/customers/bob/orders?limit=2");
        String cursor = first.replaceFirst(".*\"next\":\"([^\"]+)\".*", "$1");

        assertThat(first).containsSubsequence("\"n3\"", "\"n2\"").doesNotContain("\"n1\"");
        assertThat(get("/customers/bob/orders?after=" + cursor))
                .contains("\"n1\"", "\"next\":null")
                .doesNotContain("\"n2\"");
        assertThat(get("/customers/ada/orders?after=" + cursor)).startsWith("400");
    }

    @Test
    void loadCanBeRepeatedAndIsExported() throws Exception {
        String lines = line("i1") + "\n" + line("i2") + "\n\n" + line("");

        assertThat(post("/import", "k", lines)).contains("\"placed\":2,\"rejected\":0", "must not be empty (line 6)");
        assertThat(post("/import", "k", lines)).contains("\"placed\":2,\"rejected\":0");
        assertThat(post("/import", "other", lines)).contains("\"placed\":0,\"rejected\":2");
        assertThat(get("/export").substring(4).lines())
                .filteredOn(line -> line.contains("cyd"))
                .hasSize(2);
    }

    @Test
    void badInputIsRefusedWithItsReason() throws Exception {
        assertThat(post("/orders/bad", "k", order("ada", 0))).startsWith("400").contains("a positive quantity");
        assertThat(post("/orders/bad", "k".repeat(256), order("ada", 1)))
                .startsWith("400")
                .contains("request id");
        assertThat(post("/orders/bad", "k", order("ada", 1).replace("}", ",\"size\":1}")))
                .startsWith("400")
                .contains("size");
        assertThat(post("/import", "k", "{\"id\":\"bad\",\"order\":{\"size\":1}}"))
                .startsWith("400")
                .contains("/order/size");
        assertThat(get("/orders/bad")).startsWith("404");
    }

    @Test
    void fractionIsRefusedAndAnImportNamesItsLine() throws Exception {
        assertThat(post("/stock/half", "k", "{\"quantity\":1.5}"))
                .startsWith("400")
                .contains("1.5");
        assertThat(post("/orders/half", "k", order("eve", 1).replace("1}", "1.5}")))
                .startsWith("400");
        assertThat(post("/import", "k", "\n\n" + line("half").replace("1}", "1.5}")))
                .startsWith("400")
                .contains("line 3: ", "/order/quantity");
        assertThat(get("/orders/half")).startsWith("404");
    }

    @Test
    void importRefusesMalformedUtf8AndKeepsOtherText() throws Exception {
        byte[] body = line("caf\u00e9").getBytes(StandardCharsets.ISO_8859_1);
        assertThat(send(request("/import")
                        .headers("Idempotency-Key", "k", "Content-Type", "application/x-ndjson")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(body))))
                .startsWith("400")
                .contains("line 1: ");

        assertThat(post("/import", "k", line("caf\u00e9").replace("cyd", "zoe").replace("tea", "mate")))
                .startsWith("200");
        assertThat(get("/orders/caf%C3%A9")).startsWith("200");
    }

    @Test
    void failedHandlerIsNotReportedAsTemporary(@Autowired Routes routes) throws Exception {
        var response = new MockHttpServletResponse();
        routes.answer(new FlotillaException.CallFailed("the handler has thrown"), response);

        assertThat(response.getStatus()).isEqualTo(500);
    }

    private static String order(String customer, int quantity) {
        return "{\"customer\":\"" + customer + "\",\"item\":\"tea\",\"quantity\":" + quantity + "}";
    }

    private static String line(String id) {
        return "{\"id\":\"" + id + "\",\"order\":" + order("cyd", 1) + "}\n";
    }

    private String post(String path, String key, String body) throws Exception {
        String type = path.equals("/import") ? "application/x-ndjson" : "application/json";
        return send(request(path)
                .headers("Idempotency-Key", key, "Content-Type", type)
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    private String get(String path) throws Exception {
        return send(request(path));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }

    /** Returns the status and the body. */
    private String send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}

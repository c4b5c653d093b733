package io.flotilla.example.ondisk.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class HttpFrontTest {
    private final HttpClient client = HttpClient.newHttpClient();
    private HttpFront front;

    @SuppressWarnings("NullAway.Init") // set before each test
    HttpFrontTest() {}

    @BeforeEach
    void start() throws IOException {
        front = HttpFront.start(
                "127.0.0.1",
                0,
                Map.of(
                        "GET /text", request -> request.text("a"),
                        "GET /number", request -> Long.toUnsignedString(request.unsigned("a")),
                        "POST /length", request -> request.body().length,
                        "GET /late",
                                request -> {
                                    throw new FlotillaException.DeadlineExceeded(Outcome.UNKNOWN, "too late");
                                },
                        "GET /lost",
                                request -> {
                                    throw new FlotillaException.LeadershipLost(Outcome.UNKNOWN, "lost");
                                },
                        "GET /refused",
                                request -> {
                                    throw new FlotillaException.LookupFailed(
                                            new IllegalArgumentException("no such query"));
                                }));
    }

    @AfterEach
    void stop() {
        front.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /text?a=%C3%A4+b               | 200 | {"code":0,"msg":"","result":"ä b"}
            /number?a=18446744073709551615 | 200 | {"code":0,"msg":"","result":"18446744073709551615"}
            /text                          | 400 | the parameter a is missing
            /text?a=                       | 400 | the parameter a is missing
            /text?a=1&a=2                  | 400 | the parameter a is given twice
            /text?a=%ff                    | 400 | not percent-encoded UTF-8
            /number?a=18446744073709551616 | 400 | a must be a number within 0..18446744073709551615
            /number?a=-1                   | 400 | a must be a number
            /number?a=%2B1                 | 400 | a must be a number
            /number?a=x                    | 400 | a must be a number
            /refused                       | 400 | no such query
            /late                          | 504 | "outcome":"unknown"
            /lost                          | 504 | "outcome":"unknown"
            /length                        | 405 | GET /length is not served; valid routes: GET /late
            /other                         | 404 | GET /other is not served; valid routes: GET /late""")
    void everyRequestGetsTheExpectedStatusAndMessage(String target, int status, String words) throws Exception {
        HttpResponse<String> answer = send("GET", target, 0);

        assertThat(answer.statusCode()).isEqualTo(status);
        assertThat(answer.body()).contains(words);
        assertThat(answer.body()).startsWith("{\"code\":" + (status == 200 ? 0 : status) + ",\"msg\":");
    }

    @Test
    void aBodyHasALimit() throws Exception {
        assertThat(send("POST", "/length", HttpFront.MAX_BODY_BYTES).body()).contains("\"result\":1048576}");
        HttpResponse<String> refused = send("POST", "/length", 5 * HttpFront.MAX_BODY_BYTES);

        assertThat(refused.statusCode()).isEqualTo(413);
        assertThat(refused.body()).contains("the body must have at most 1048576 bytes");
    }

    @Test
    void headIsGetWithoutItsBody() throws Exception {
        assertThat(send("HEAD", "/text?a=1", 0).statusCode()).isEqualTo(200);
        assertThat(send("HEAD", "/text", 0).statusCode()).isEqualTo(400);
    }

    private HttpResponse<String> send(String method, String target, int bodyBytes) throws Exception {
        var request = java.net.http.HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + front.port() + target))
                .method(
                        method,
                        bodyBytes == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(new byte[bodyBytes]))
                .build();
        return client.send(request, BodyHandlers.ofString());
    }
}

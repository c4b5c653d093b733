package io.flotilla.example.orders.demo;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Sends a request to each route, and prints it as a {@code curl} command with its answer. It needs no curl itself. */
final class HttpTour {
    private static final String JSON = "application/json";
    private static final int ATTEMPTS = 5;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final String server;

    HttpTour(int port) {
        this.server = "127.0.0.1:" + port;
    }

    /** Its customer and its item are not those of {@link Customers}. Throws if an answer is not the expected one. */
    void run() throws IOException, InterruptedException {
        System.out.println();
        String order = "{\"customer\":\"zoe\",\"item\":\"jam\",\"quantity\":2}";
        String placed = post("/orders/a", "k1", JSON, order, "UNPAID");
        post("/orders/a/payment", "k2", JSON, "", "\"PAID");
        get("/orders/a/payment", "\"PAID");
        System.out.println("# A repeated request changes nothing, and gets its first answer, with the same date.");
        post("/orders/a", "k1", JSON, order, placed);
        post("/import", "k3", "application/x-ndjson", "{\"id\":\"b\",\"order\":" + order + "}", "\"placed\":1");
        get("/customers/zoe/orders?limit=1", "\"id\":\"b\"");
        get("/export", "\"id\":\"a\"");
        System.out.println();
    }

    private String post(String path, String key, String type, String body, String expected)
            throws IOException, InterruptedException {
        String data = body.isEmpty() ? "-X POST" : "-H 'Content-Type: " + type + "' -d '" + body + "'";
        System.out.println("$ curl " + server + path + " -H 'Idempotency-Key: " + key + "' " + data);
        return send(
                request(path)
                        .headers("Idempotency-Key", key, "Content-Type", type)
                        .POST(HttpRequest.BodyPublishers.ofString(body)),
                expected);
    }

    private void get(String path, String expected) throws IOException, InterruptedException {
        System.out.println("$ curl '" + server + path + "'");
        send(request(path), expected);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://" + server + path)).timeout(Duration.ofMinutes(1));
    }

    private String send(HttpRequest.Builder request, String expected) throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            HttpResponse<String> response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() == 200 && response.body().contains(expected)) {
                System.out.println(response.body().strip());
                return response.body();
            } else if (response.statusCode() != 503 || attempt == ATTEMPTS) {
                throw new IOException("expected an answer with " + expected + ", but got " + response.statusCode() + " "
                        + response.body());
            }
        }
    }
}

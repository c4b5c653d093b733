package io.flotilla.example.ondisk;

import io.flotilla.example.ondisk.node.Program;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;

/**
 * Sends a request to each route of the attribute store, rotating through the nodes, and prints the requests and
 * responses.
 */
public final class Tour {
    private static final String ADA = "{\"AttrID\":1815,\"AttrName\":\"Ada\",\"Ages\":[36],"
            + "\"Locations\":{\"born\":\"London\"},\"Timestamp\":1700000000000000000}";
    private static final String KEY = "/mraft/key?key=1815_Ada&hashKey=1815";

    private final HttpClient client = HttpClient.newHttpClient();
    private final List<String> nodes;
    private int next;

    private Tour(List<String> nodes) {
        this.nodes = nodes;
    }

    /** The arguments are the nodes' HTTP addresses, {@code host:port}. */
    public static void main(String[] arguments) {
        Program.run(arguments, "the HTTP addresses of the nodes, host:port", all -> {
            if (all.isEmpty()) {
                throw new IllegalArgumentException("which nodes?");
            }
            Tour tour = new Tour(all);
            tour.send("POST", "/mraft/key", ADA);
            tour.send("GET", KEY, "");
            tour.send("DELETE", "/mraft/key", "{\"AttrID\":1815,\"AttrName\":\"Ada\"}");
            tour.send("GET", KEY, "");
            tour.send("GET", "/mraft/info", "");
            tour.send("GET", "/mraft/metrics", "");
            tour.send(
                    "GET",
                    "/mraft/join?nodeID=10003&nodeAddr=127.0.0.1:11003",
                    ""); // that node is not running, so the change stays pending
            tour.send("GET", "/mraft/del?nodeID=10003", "");
        });
    }

    private void send(String method, String target, String body) throws IOException, InterruptedException {
        URI uri = URI.create("http://" + nodes.get(next++ % nodes.size()) + target);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
                .build();
        System.out.println(method + " " + uri + (body.isEmpty() ? "" : "\n     " + body));
        System.out.println(
                "  -> " + client.send(request, BodyHandlers.ofString()).body());
    }
}

package io.flotilla.example.kv.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.HostPort;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Blocking client for a member's HTTP API, used to join. Every call has a timeout. */
final class MemberClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT).build();
    private final HostPort member;

    /** @param member where it serves HTTP */
    MemberClient(HostPort member) {
        this.member = member;
    }

    /** What there is to join. @throws JoinException if nobody answers, or something else than a member */
    Deployment deployment() throws JoinException {
        HttpResponse<String> answer = send("GET", "/raft/members");
        if (answer.statusCode() == 503) {
            throw new JoinException(
                    "the node at " + member + " cannot list the cluster's members: " + answer.body(), true);
        }
        try {
            return Deployment.read(answer.body());
        } catch (IllegalArgumentException e) {
            throw new JoinException("the HTTP server at " + member + " is not a flotilla-kv node (status "
                    + answer.statusCode() + ", " + e.getMessage() + "); --join needs the HTTP address of a member");
        }
    }

    /**
     * Asks to make this host a member.
     *
     * @param store incarnation of its log store
     */
    HttpResponse<String> join(String hostId, HostPort address, long store) throws JoinException {
        return send(
                "POST",
                "/raft/join?host=" + hostId + "&addr=" + URLEncoder.encode(address.toString(), UTF_8) + "&store="
                        + Long.toHexString(store));
    }

    /** URIs have no names with underscores, as containers have them: those are looked up here. */
    private URI uri(String target) throws UnknownHostException {
        URI named = URI.create("http://" + member + target);
        if (named.getHost() != null) {
            return named;
        }
        InetAddress address = InetAddress.getByName(member.host());
        return URI.create("http://" + new HostPort(address.getHostAddress(), member.port()) + target);
    }

    private HttpResponse<String> send(String method, String target) throws JoinException {
        try {
            HttpRequest request = HttpRequest.newBuilder(uri(target))
                    .method(method, HttpRequest.BodyPublishers.noBody())
                    .timeout(TIMEOUT)
                    .build();
            return http.send(request, HttpResponse.BodyHandlers.ofString(UTF_8));
        } catch (IOException | IllegalArgumentException e) {
            String why = e instanceof ConnectException ? "connection failed" : String.valueOf(e.getMessage());
            throw new JoinException(
                    "no HTTP response from " + member + " (" + why
                            + "); --join needs the HTTP address of a running member (its http.port, not its Raft port)",
                    true);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new JoinException("interrupted while waiting for " + member + " to respond");
        }
    }
}

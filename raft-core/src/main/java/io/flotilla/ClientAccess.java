package io.flotilla;

import io.flotilla.model.internal.HostIds;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Decides which requests of a {@link ClusterClient} a server accepts. Set it with {@link
 * io.flotilla.config.NodeHostConfig.Builder#clients}.
 *
 * <pre>{@code
 * builder.clients(ClientAccess.writers("web").admins("ops").and(request -> {
 *     if (request.operation() == ClientAccess.Operation.PROPOSE && request.payload().remaining() != 8) {
 *         throw new FlotillaException.InvalidRequest("a command must have 8 bytes");
 *     }
 * }));
 * }</pre>
 *
 * <p>It runs on the server that has the client's connection, before the request reaches a log. One thread serves all
 * clients of a server, so the check must not block. The requests of hosts are never checked.
 */
@FunctionalInterface
public interface ClientAccess {
    /** The name that stands for every client in {@link Roles}. */
    String ANY_CLIENT = "*";

    /**
     * Accepts a request by returning. Any other exception than the two below is logged, and denies the request.
     *
     * @throws FlotillaException.PermissionDenied if this client may not make the request; the client gets the message
     * @throws FlotillaException.InvalidRequest if the command or query is malformed; the client gets the message
     */
    void check(Request request);

    /** Returns an access that applies this check, and then {@code next}. */
    default ClientAccess and(ClientAccess next) {
        Objects.requireNonNull(next, "next");
        return request -> {
            check(request);
            next.check(request);
        };
    }

    /** Returns roles in which only these clients have one, {@link Role#READER}. */
    static Roles readers(String... clients) {
        return new Roles(Map.of()).readers(clients);
    }

    /** Returns roles in which only these clients have one, {@link Role#WRITER}. */
    static Roles writers(String... clients) {
        return new Roles(Map.of()).writers(clients);
    }

    /** Returns roles in which only these clients have one, {@link Role#ADMIN}. */
    static Roles admins(String... clients) {
        return new Roles(Map.of()).admins(clients);
    }

    /** What a client may do. Each role includes the ones before it. */
    enum Role {
        /** Connects, reads and subscribes. */
        READER,
        /** Also proposes commands. */
        WRITER,
        /** Also makes the calls that are registered for administrators, and reads the metadata group. */
        ADMIN;

        /** Whether this role allows everything that {@code other} does. */
        public boolean includes(Role other) {
            return compareTo(other) >= 0;
        }
    }

    /**
     * The kind of a request. Later releases may add kinds; {@link Request#requiredRole} covers them.
     *
     * <p>A {@code LOOKUP} returns leaders, ranges of hashes and sizes, but no keys. For clients, the id
     * {@code Placement.METADATA_GROUP} is the metadata group on every server, with or without placement.
     */
    enum Operation {
        /** Opens a connection. */
        CONNECT,
        /** Asks which server leads a group. It precedes the other requests for that group. */
        LOOKUP,
        /** A linearizable read. The payload is the query. */
        READ,
        /** Fetches the executed commands of a group, or its next index. */
        SUBSCRIBE,
        /** Opens or closes a session. */
        SESSION,
        /** Proposes a command, in a session or not. The payload is the command. Each retry is checked again. */
        PROPOSE,
        /** Calls a service that is registered with a role. The payload is its request. */
        CALL
    }

    /**
     * A request of a client.
     *
     * @param client the name in the client's certificate. Without TLS, it is the name that the client claims
     * @param operation the kind of request
     * @param requiredRole the role that {@link Roles} asks for
     * @param groupId the group; 0 for {@code CONNECT} and {@code CALL}
     * @param service the service of a {@code CALL}; otherwise empty
     * @param payload a read-only buffer, valid during the check; empty if the operation has none
     */
    record Request(
            String client, Operation operation, Role requiredRole, long groupId, String service, ByteBuffer payload) {
        /** Returns a new read-only view of the payload, so that one check does not move the position of the next. */
        @Override
        public ByteBuffer payload() {
            return payload.asReadOnlyBuffer();
        }
    }

    /**
     * Accepts a request if its client has the required role. Immutable. The methods throw {@link
     * FlotillaException.InvalidRequest} for a name that no certificate can have.
     *
     * @param byClient the role of each client. That of {@link #ANY_CLIENT} is the least that every client has
     */
    record Roles(Map<String, Role> byClient) implements ClientAccess {
        public Roles {
            byClient = Collections.unmodifiableMap(new TreeMap<>(byClient));
            for (String client : byClient.keySet()) {
                if (!client.equals(ANY_CLIENT) && HostIds.problem(client) != null) {
                    throw new FlotillaException.InvalidRequest("the name of a client must be * or 1 to 255 characters"
                            + " of A-Z a-z 0-9 . _ -, not \"" + client + "\"");
                }
            }
        }

        /** Returns a copy in which these clients are at least readers. */
        public Roles readers(String... clients) {
            return with(Role.READER, clients);
        }

        /** Returns a copy in which these clients are at least writers. */
        public Roles writers(String... clients) {
            return with(Role.WRITER, clients);
        }

        /** Returns a copy in which these clients are administrators. */
        public Roles admins(String... clients) {
            return with(Role.ADMIN, clients);
        }

        @Override
        public void check(Request request) {
            Role required = request.requiredRole();
            if (!has(request.client(), required) && !has(ANY_CLIENT, required)) {
                throw new FlotillaException.PermissionDenied("client " + request.client() + " needs the role "
                        + required.name().toLowerCase(Locale.ROOT) + " for " + request.operation()
                        + (request.service().isEmpty() ? "" : " " + request.service())
                        + "; grant it on the servers, or use the certificate of another client");
            }
        }

        private boolean has(String client, Role required) {
            Role role = byClient.get(client);
            return role != null && role.includes(required);
        }

        private Roles with(Role role, String... clients) {
            Map<String, Role> copy = new TreeMap<>(byClient);
            for (String client : clients) {
                copy.merge(client, role, (old, added) -> old.includes(added) ? old : added);
            }
            return new Roles(copy);
        }
    }
}

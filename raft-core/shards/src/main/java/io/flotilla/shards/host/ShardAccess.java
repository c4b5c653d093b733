package io.flotilla.shards.host;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.shards.KeyAccess;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.client.RouteSurvey;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.Wire;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits only users' envelopes, route queries and an administrator's calls, so no client can do a step of a move.
 *
 * @param application checks the payloads
 */
public record ShardAccess(ClientAccess server, KeyAccess keys, PartitionMachine application) implements ClientAccess {
    private static final Logger LOG = LoggerFactory.getLogger(ShardAccess.class);
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    @Override
    public void check(Request request) {
        if (request.service().equals(RouteSurvey.SERVICE)) {
            server.check(new Request(request.client(), Operation.LOOKUP, Role.READER, ShardIds.MAP_GROUP, "", EMPTY));
            return;
        }
        boolean map = request.groupId() == ShardIds.MAP_GROUP;
        Operation operation = request.operation();
        if ((!map && !ShardIds.isShard(request.groupId()))
                || operation == Operation.LOOKUP
                || operation == Operation.SESSION) {
            server.check(request);
            return;
        }
        try {
            checkEnvelope(request, map);
            if (!map) {
                PayloadChecks.check(application, request.payload(), operation == Operation.PROPOSE);
            }
        } catch (Wire.Malformed e) {
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()));
        }
    }

    /** The keys of a group that a client's search may return: those that it could read with the same query. */
    public Predicate<byte[]> readable(long group, FindQuery query) {
        Request read =
                new Request(query.client(), Operation.READ, Role.READER, group, "", ByteBuffer.wrap(query.query()));
        return key -> {
            try {
                keys.check(read, key);
                return true;
            } catch (FlotillaException.PermissionDenied | FlotillaException.InvalidRequest e) {
                return false;
            } catch (RuntimeException e) {
                // Its message may show a key that this client must not see.
                LOG.error("the KeyAccess threw during a search of client {}", query.client(), e);
                throw new IllegalStateException(
                        "the KeyAccess threw " + e.getClass().getName() + "; the server's log has the details");
            }
        };
    }

    private void checkEnvelope(Request request, boolean map) {
        boolean read = request.operation() == Operation.READ;
        boolean command = request.operation() == Operation.PROPOSE;
        ByteBuffer payload = request.payload();
        Wire.Reader in = new Wire.Reader(payload);
        Opcode opcode = read || command ? Opcode.of(in.unsignedByte()) : null;
        if (opcode == null || !opcode.isFor(map, command)) {
            throw denied(request);
        }
        switch (opcode.access().clients()) {
            case WITH_KEY_ACCESS -> checkKeys(request, opcode, in, payload);
            case WITH_STATUS_ACCESS -> server.check(as(request, Operation.LOOKUP, EMPTY));
            case ADMINISTRATORS ->
                server.check(new Request(
                        request.client(),
                        Operation.CALL,
                        Role.ADMIN,
                        0,
                        opcode.access().service(),
                        EMPTY));
            case NO_CLIENT -> throw denied(request);
        }
    }

    /** @param in reads {@code payload} */
    private void checkKeys(Request request, Opcode opcode, Wire.Reader in, ByteBuffer payload) {
        if (opcode == Opcode.USER || opcode == Opcode.EXTENDED) {
            byte[] key = Envelope.readHeader(opcode, in).key();
            Request inner = as(request, request.operation(), payload.slice());
            server.check(inner);
            keys.check(inner, key);
        } else if (opcode == Opcode.FIND || opcode == Opcode.SEARCH) {
            checkSearch(request, FindQuery.read(in));
        } else {
            checkListing(request);
        }
    }

    private static FlotillaException denied(Request request) {
        return new FlotillaException.PermissionDenied(
                "group " + request.groupId() + " belongs to the shards; call it only through Shards");
    }

    private void checkListing(Request request) {
        Request listing = as(request, Operation.READ, EMPTY);
        server.check(listing);
        keys.check(listing, new byte[0]);
    }

    /** The leader checks each key, under the name in the query. */
    private void checkSearch(Request request, FindQuery query) {
        if (!query.client().equals(request.client())) {
            throw new FlotillaException.PermissionDenied("the search of client " + request.client()
                    + " names another client; search through Shards.of(client)");
        }
        server.check(as(request, Operation.READ, ByteBuffer.wrap(query.query())));
        if (query.term().length == 0) {
            checkListing(request);
        }
    }

    private static Request as(Request request, Operation operation, ByteBuffer payload) {
        return new Request(request.client(), operation, request.requiredRole(), request.groupId(), "", payload);
    }
}

package io.flotilla.shards;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import java.nio.ByteBuffer;
import java.util.Map;

/** Admits only users' envelopes, route queries and an administrator's resize, so no client can do a step of a move. */
record ShardAccess(ClientAccess server, KeyAccess keys) implements ClientAccess {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    private static final Map<Integer, String> ADMIN_SERVICES = Map.of(
            Envelope.RESIZE,
            "flotilla.shards.resize",
            Envelope.ACCEPT_LOSS,
            "flotilla.shards.accept-loss",
            Envelope.RECONCILE,
            "flotilla.shards.reconcile",
            Envelope.SURVIVORS,
            "flotilla.shards.survivors");

    @Override
    public void check(Request request) {
        if (request.service().equals(RouteSurvey.SERVICE)) {
            server.check(new Request(request.client(), Operation.LOOKUP, Role.READER, Shards.MAP_GROUP, "", EMPTY));
            return;
        }
        boolean map = request.groupId() == Shards.MAP_GROUP;
        Operation operation = request.operation();
        if ((!map && !Shards.isShard(request.groupId()))
                || operation == Operation.LOOKUP
                || operation == Operation.SESSION) {
            server.check(request);
            return;
        }
        try {
            checkEnvelope(request, map);
        } catch (Wire.Malformed e) {
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()));
        }
    }

    private void checkEnvelope(Request request, boolean map) {
        boolean read = request.operation() == Operation.READ;
        boolean command = request.operation() == Operation.PROPOSE;
        ByteBuffer payload = request.payload();
        Wire.Reader in = new Wire.Reader(payload);
        int kind = read || command ? in.unsignedByte() : 0;
        if (kind == Envelope.USER && !map) {
            byte[] key = Envelope.readHeader(in).key();
            Request inner = as(request, request.operation(), payload.slice());
            server.check(inner);
            keys.check(inner, key);
        } else if (read && kind == Envelope.LIST && !map) {
            Request listing = as(request, Operation.READ, EMPTY);
            server.check(listing);
            keys.check(listing, new byte[0]);
        } else if (read && (kind == Envelope.STATE || kind == Envelope.REPORT)) {
            server.check(as(request, Operation.LOOKUP, EMPTY));
        } else if (command && map && ADMIN_SERVICES.containsKey(kind)) {
            String service = ADMIN_SERVICES.get(kind);
            server.check(new Request(request.client(), Operation.CALL, Role.ADMIN, 0, service, EMPTY));
        } else {
            throw new FlotillaException.PermissionDenied(
                    "group " + request.groupId() + " belongs to the shards; call it only through Shards");
        }
    }

    private static Request as(Request request, Operation operation, ByteBuffer payload) {
        return new Request(request.client(), operation, request.requiredRole(), request.groupId(), "", payload);
    }
}

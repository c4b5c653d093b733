package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * The parameters that identify a host in a membership request.
 *
 * @param address its Raft address, as {@code host:port}; null if omitted
 * @param id its id; null if omitted
 * @param store the incarnation of its log store; 0 if omitted
 */
record HostParameters(@Nullable String address, @Nullable String id, long store) {
    static HostParameters of(Parameters parameters) throws BadRequestException {
        String address = text(parameters, "addr");
        String id = text(parameters, "host");
        String store = text(parameters, "store");
        if (id != null && !id.matches("[A-Za-z0-9._-]{1,255}")) {
            throw new BadRequestException("parameter \"host\" must be a host.id, not \"" + id + "\"");
        }
        try {
            return new HostParameters(
                    address == null ? null : checkedAddress(address),
                    id,
                    store == null ? 0 : Long.parseUnsignedLong(store, 16));
        } catch (NumberFormatException e) {
            throw new BadRequestException("parameter \"store\" must be a hexadecimal number, not \"" + store + "\"");
        } catch (IllegalArgumentException e) {
            throw new BadRequestException("parameter \"addr\": " + e.getMessage());
        }
    }

    String requiredAddress() throws BadRequestException {
        if (address == null) {
            throw new BadRequestException("parameter \"addr\" is missing; give the host's Raft address as host:port");
        }
        return address;
    }

    private static String checkedAddress(String text) {
        HostPort address = HostPort.parse(text);
        if (address.isWildcard()) {
            throw new IllegalArgumentException("peers cannot connect to the wildcard address " + text);
        }
        return address.toString();
    }

    private static @Nullable String text(Parameters parameters, String name) {
        byte[] value = parameters.get(name);
        return value == null || value.length == 0 ? null : new String(value, UTF_8);
    }
}

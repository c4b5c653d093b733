package io.flotilla.host;

import io.flotilla.engine.HostNetwork;
import io.flotilla.spi.Transport;
import java.util.List;
import java.util.Map;

/** Explains the timeout of a call that names hosts, one of which may be misspelled. */
final class UnconnectedHosts {
    private UnconnectedHosts() {}

    /** Empty if all are connected; otherwise a text that begins with "; ". */
    static String describe(HostNetwork network, List<String> hosts) {
        Map<String, Transport.ConnectionInfo> connections = network.connections();
        StringBuilder text = new StringBuilder();
        for (String host : hosts) {
            Transport.ConnectionInfo connection = connections.get(host);
            if (!network.incarnations().isOwn(host) && (connection == null || !connection.connected())) {
                text.append("; host " + host + " is not connected ("
                        + (connection == null ? "this host knows no address of it" : connection.lastProblem())
                        + "), so check its id and its address");
            }
        }
        return text.toString();
    }
}

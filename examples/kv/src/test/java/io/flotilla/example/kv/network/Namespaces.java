package io.flotilla.example.kv.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.example.kv.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Hosts in network namespaces, numbered from 1, around a bridge in namespace 0. Nothing has a route to the outside, and
 * the machine's own network is not changed. Packets are dropped as they arrive, so their sender gets no error.
 */
final class Namespaces implements AutoCloseable {
    private static final int BRIDGE = 0;

    private final String ip = Programs.require("ip");
    private final String nft = Programs.require("nft");
    private final String ss = Programs.require("ss");
    private final String prefix = "flotilla-" + ProcessHandle.current().pid() + "-";
    private final List<Integer> created = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();

    /** Creates the hosts, or skips the test if this machine does not allow that. */
    void create(int hostCount) {
        assumeTrue("root".equals(System.getProperty("user.name")), "network namespaces need root");
        try {
            add(BRIDGE);
            configure(BRIDGE, "link add bridge0 up type bridge");
            for (int host = 1; host <= hostCount; host++) {
                add(host);
                configure(BRIDGE, "link add port" + host + " type veth peer name eth0 netns " + prefix + host);
                configure(BRIDGE, "link set port" + host + " master bridge0 up");
                configure(host, "address add " + address(host) + "/24 dev eth0");
                configure(host, "link set eth0 up");
                configure(host, "link set lo up");
                run(host, nft, "add table ip test; add chain ip test faults { type filter hook input priority 0; }");
            }
        } catch (IllegalStateException e) {
            abort("this machine cannot create the network: " + e.getMessage());
        }
    }

    static String address(int host) {
        return "192.0.2." + host;
    }

    /** Starts a process on a host. It is killed by {@link #close}. */
    Process start(int host, List<String> command, Path log) throws IOException {
        Process process = new ProcessBuilder(on(host, command))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        processes.add(process);
        return process;
    }

    /** Runs a command on a host, and returns its output. */
    String run(int host, String... command) {
        return execute(on(host, List.of(command)));
    }

    /** Drops this share of the packets that a host receives. */
    void losePackets(int host, int percent) {
        drop(host, "numgen random mod 100 < " + percent);
    }

    /** Drops all packets between two hosts. */
    void cut(int one, int other) {
        drop(one, "ip saddr " + address(other));
        drop(other, "ip saddr " + address(one));
    }

    /** Drops and counts every attempt to connect to a host, as a NAT gateway does. Its own connections still work. */
    void refuseDials(int host) {
        run(host, nft, "add counter ip test dials");
        drop(host, "tcp flags & (syn | ack) == syn counter name dials");
    }

    /** The packets that {@link #refuseDials} has dropped. */
    int refusedDials(int host) {
        return Integer.parseInt(
                run(host, nft, "list counter ip test dials").replaceAll("(?s).*packets (\\d+).*", "$1"));
    }

    /** The local ports of the established connections from one host to a port of another. */
    List<String> connections(int from, int to, int port) {
        return run(from, ss, "-Htn", "state", "established", "dst", address(to) + ":" + port)
                .lines()
                .map(line -> line.trim().split("\\s+", -1)[2])
                .map(local -> local.substring(local.lastIndexOf(':') + 1))
                .toList();
    }

    /** Drops the packets of the present {@link #connections}, like a firewall that has lost its state. Returns them. */
    List<String> forget(int from, int to, int port) {
        List<String> localPorts = connections(from, to, port);
        for (String localPort : localPorts) {
            drop(to, "ip saddr " + address(from) + " tcp sport " + localPort);
            drop(from, "ip saddr " + address(to) + " tcp dport " + localPort);
        }
        return localPorts;
    }

    void heal() {
        created.stream().filter(host -> host != BRIDGE).forEach(host -> run(host, nft, "flush chain ip test faults"));
    }

    @Override
    public void close() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        created.forEach(host -> execute(List.of(ip, "netns", "delete", prefix + host)));
    }

    private void add(int host) {
        execute(List.of(ip, "netns", "add", prefix + host));
        created.add(host);
    }

    private void configure(int host, String arguments) {
        List<String> command = new ArrayList<>(List.of(ip, "-n", prefix + host));
        command.addAll(List.of(arguments.split(" ", -1)));
        execute(command);
    }

    private void drop(int host, String packets) {
        run(host, nft, "add rule ip test faults " + packets + " drop");
    }

    private List<String> on(int host, List<String> command) {
        List<String> all = new ArrayList<>(List.of(ip, "netns", "exec", prefix + host));
        all.addAll(command);
        return all;
    }

    private static String execute(List<String> command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (process.onExit().join().exitValue() != 0) {
                throw new IllegalStateException(command + " failed: " + output);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package io.flotilla.example.kv.config;

import io.flotilla.example.kv.api.HostPort;
import io.flotilla.server.settings.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Parses and validates a {@link KvConfig}, reporting all problems at once. */
public final class KvConfigReader {
    /** The text of {@code --help}. */
    public static final String USAGE = """
            usage: flotilla-kv [FILE.properties] [--name=value ...]   run a node
                   flotilla-kv help                                   list the commands for clients and operators
                   flotilla-kv --version                              print the version

            The first start needs host.id, data.dir, and either members (to bootstrap a new cluster) or join and
            host.address (to join an existing one, or with bootstrap.expect to do either). Settings are recorded:
            later starts need only data.dir and tls.*. Flags override variables such as FLOTILLA_HOST_ID, which
            override the file. Security settings stay on until a start turns them off: --http.tls=false, --auth.file=
            or --http.allowed.hosts= with no value, or --insecure in place of tls.*. Beyond loopback, empty nodes form a
            new cluster only on "flotilla-kv init".

              data.dir       data directory (required)
              host.id        unique name of this node
              members        Raft addresses of the initial members: n1=10.0.0.1:7001,n2=10.0.0.2:7001,n3=10.0.0.3:7001
              join           HTTP addresses of members, such as 10.0.0.1:7002,10.0.0.2:7002; adds this node to their
                             cluster, or replaces its replicas after a disk loss. Waits up to 60 s for one to come up
              bootstrap.expect   the number of addresses in join. Those nodes bootstrap a cluster if none of them has
                             one, so every node can use the same flags at every start
              host.address   Raft address advertised to peers (default: this node's entry in members)
              host.listen    Raft listen address; 0.0.0.0:7001 or [::]:7001 for all interfaces (default: host.address)
              deployment     cluster name, the same on every node (default: flotilla-kv, or that of the joined cluster)
              groups         number of Raft groups, fixed at bootstrap (default: 3; 32 with bootstrap.expect)
              key.tags       true puts keys with the same {tag} into one group; fixed at bootstrap (default: false)
              replicas       nodes per group in the first configuration (default: every node)
              replace.after  rebuild the replicas of a node that is down for this long, such as 10m, in the first
                             configuration (default: off)
              zone           this node's failure domain; a group's replicas are spread over zones
              leader.zone    the zone whose nodes lead while they can; the same on every node (default: any)
              http.port      HTTP port, 0 for any free port (default: Raft listen port + 1)
              http.max.body.bytes   maximum size of a request body (default: 3149824)
              http.tls       true serves HTTPS with the tls.* files (default: false)
              http.insecure  true allows HTTP beyond loopback without http.tls or auth.file, beside tls.* (default: false)
              http.allowed.hosts   DNS names under which HTTP is served, against DNS rebinding. IP addresses, localhost
                             and the names in host.address, host.listen and join are always allowed (default: no others;
                             with auth.file, every name)
              auth.file      file with the tokens and certificate names of each role (default: no access control)
              auth.token     admin token for requests to the addresses in join; not needed with http.tls
              thrift.port    Thrift port, 0 for any free port (default: disabled)
              election.timeout  silence after which a leader is replaced, 300ms to 30s; at least four round trips
                             (default: 1s)
              request.timeout   deadline of a read or write, 100ms to 30s (default: 5s)
              watch.history.bytes   memory for recent changes, from which watches resume (default: 1/16 of the heap,
                             at most 64 MiB)
              allow.rollback     true keeps the data readable by release 0.13; give it at every start (default: false)
              log.budget.bytes   disk space for the applied Raft log of all groups (default: 0, which means 1 GiB plus
                             the known size of the states)
              threads        size of each thread pool: HTTP, Thrift, apply and read (default: 2)
              tls.ca, tls.cert, tls.key    PEM files for mutual TLS with peers and Thrift clients; all three or none
              insecure       true allows non-loopback addresses without tls.*, http.tls and auth.file (default: false)
            """;

    private static final Set<String> KNOWN = new LinkedHashSet<>(List.of(
            "host.id",
            "host.address",
            "host.listen",
            "deployment",
            "members",
            "join",
            "groups",
            "data.dir",
            "http.port",
            "http.max.body.bytes",
            "thrift.port",
            "threads",
            "tls.ca",
            "tls.cert",
            "tls.key",
            "insecure",
            "bootstrap.expect",
            "replicas",
            "replace.after",
            "zone",
            "leader.zone",
            "http.tls",
            "http.insecure",
            "http.allowed.hosts",
            "auth.file",
            "auth.token",
            "election.timeout",
            "request.timeout",
            "key.tags",
            "watch.history.bytes",
            "log.budget.bytes",
            "allow.rollback"));

    /** The recorded settings that apply even if every start passes all flags. */
    private static final Set<String> IDENTITY =
            Set.of("host.id", "deployment", "groups", "key.tags", "members", NodeRecord.OTHERS);

    private static final String NAME = "[A-Za-z0-9._-]{1,255}";
    private static final int MAX_GROUPS = 100_000;
    private static final int MAX_THREADS = 64;
    private static final int MAX_PORT = 65_535;
    private static final int MAX_BODY_BYTES = 64 << 20;
    private static final int MIN_HISTORY_BYTES = 4 << 20;
    private static final int MAX_HISTORY_BYTES = 900 << 20;
    private static final long MAX_LOG_BUDGET_BYTES = 1L << 50;

    private final List<String> problems = new ArrayList<>();
    private final Settings settings;
    private final @Nullable Path dataDir;
    private boolean hasJoined;
    /** Whether the members come from the {@link NodeRecord}. The host may then override its own address. */
    private boolean isRecorded;

    private KvConfigReader(List<String> arguments, Map<String, String> environment) {
        settings = new Settings(arguments, environment, KNOWN, problems);
        String given = settings.get("data.dir");
        dataDir = given == null ? null : path("data.dir", given);
        if (dataDir != null) {
            DataDirChecks.checkName(dataDir, problems);
            DataDirChecks.checkOverride(dataDir, settings.overriddenInFile("data.dir"), problems);
        }
        applyRecord();
        settings.checkEmptySecurityVariables();
    }

    /**
     * Fills in omitted settings from the last start. If {@code members} or seeds are given, fills in only the identity
     * and security settings.
     */
    private void applyRecord() {
        if (dataDir == null) {
            return;
        }
        try {
            Map<String, String> recorded = NodeRecord.read(dataDir);
            hasJoined = recorded.containsKey(NodeRecord.OTHERS) && !recorded.containsKey("join");
            Path marker = dataDir.resolve(NodeRecord.RESTORING);
            if (Files.exists(marker) && Files.size(marker) == 0) {
                problems.add("data.dir " + dataDir + " holds an unfinished restore; empty it and restore again");
            }
            applyRecordedSecurity(recorded);
            if (settings.get("bootstrap.expect") == null) {
                checkOrigin(dataDir, recorded);
            } else {
                recorded.keySet().retainAll(IDENTITY);
            }
            if (settings.get("members") != null) {
                recorded.keySet().retainAll(Set.of("deployment", "groups", "key.tags"));
                settings.addMissing(recorded);
                return;
            }
            if (settings.get("tls.ca") != null) {
                recorded.remove("insecure");
            }
            settings.addMissing(recorded);
            isRecorded = !recorded.isEmpty();
        } catch (IOException e) {
            problems.add("cannot read the settings recorded in data.dir: " + e.getMessage());
        }
    }

    /** Keeps the security settings of the last start, whichever other flags are given. */
    private void applyRecordedSecurity(Map<String, String> recorded) {
        Map<String, String> security = new TreeMap<>(recorded);
        security.keySet().retainAll(NodeRecord.SECURITY);
        settings.addMissing(security);
    }

    /** Refuses {@code join} on a directory that bootstrapped a cluster, and {@code members} on one that joined. */
    private void checkOrigin(Path dataDir, Map<String, String> recorded) {
        // Release 0.1 kept no record, and its nodes were all initial members.
        boolean bootstrapped =
                recorded.containsKey("members") || (recorded.isEmpty() && Files.isDirectory(dataDir.resolve("kv")));
        if (bootstrapped && settings.get("join") != null) {
            problems.add("join cannot be used: data.dir " + dataDir + " was bootstrapped with --members. Omit --join to"
                    + " restart in that cluster, or use a new data.dir to join " + settings.get("join"));
        }
        if (recorded.containsKey(NodeRecord.OTHERS) && settings.get("members") != null) {
            problems.add("members cannot be used: data.dir " + dataDir + " was created with --join. Omit --members to"
                    + " restart in that cluster, or use a new data.dir to bootstrap a new one");
        }
    }

    /**
     * Parses the arguments.
     *
     * @throws KvConfigException with all problems found
     */
    public static KvConfig read(List<String> arguments) throws KvConfigException {
        return read(arguments, Map.of());
    }

    /** As {@link #read(List)}, with settings from FLOTILLA_ variables too. */
    public static KvConfig read(List<String> arguments, Map<String, String> environment) throws KvConfigException {
        return new KvConfigReader(arguments, environment).read(true);
    }

    /** As {@link #read(List)}, for a command that creates a node's directory and opens no port. */
    public static KvConfig readForNewDirectory(List<String> arguments) throws KvConfigException {
        return new KvConfigReader(arguments, Map.of()).read(false);
    }

    /** Reads the recorded settings of a stopped node, for a command that opens no port. */
    public static KvConfig readForStoppedNode(Path dataDir) throws KvConfigException {
        if (!DataDirChecks.holdsNode(dataDir)) {
            throw new KvConfigException(List.of("data.dir " + dataDir + " is not a node's data directory"));
        }
        return read(List.of("--data.dir=" + dataDir, "--insecure", "--http.tls=false", "--auth.file="));
    }

    private KvConfig read(boolean servesHttp) throws KvConfigException {
        if (!settings.isRead()) {
            throw new KvConfigException(problems);
        }
        String hostId = checkedName("host.id", settings.require("host.id"));
        String deployment = settings.get("deployment");
        boolean isInitialMember = settings.get("members") != null;
        ClusterSettings cluster = ClusterSettings.read(settings, problems);
        HostPort join = join(cluster);
        SortedMap<String, HostPort> members = parseMembers(hosts());
        HostPort address = isInitialMember ? address(hostId, members) : ownAddress(hostId, members);
        String apart = settings.get("host.listen");
        HostPort listen = apart == null ? address : address("host.listen", apart);
        String listening = (apart == null ? "host.address " : "host.listen ") + listen;
        int httpPort = settings.number("http.port", 0, MAX_PORT, listen == null ? 0 : listen.port() + 1);
        int thriftPort = settings.number("thrift.port", 0, MAX_PORT, KvConfig.NO_PORT);
        checkPorts(listen, listening, httpPort, thriftPort);
        ClientSettings clients = readClientSettings();
        KvConfig.Tls tls = tls();
        boolean insecure = settings.flag("insecure");
        checkPlaintext(members, listen, tls != null, insecure);
        if (servesHttp && tls != null && listen != null && !listen.isLoopback()) {
            checkHttpSecurity(listen, clients);
        }
        int groups = settings.number("groups", 1, MAX_GROUPS, join == null ? 3 : KvConfig.ANY_GROUPS);
        boolean keyTags = settings.flag("key.tags");
        int threads = settings.number("threads", 1, MAX_THREADS, 2);
        int bodyBytes = settings.number("http.max.body.bytes", 1, MAX_BODY_BYTES, 3 * 1024 * 1024 + 4 * 1024);
        boolean allowsRollback = settings.flag("allow.rollback");
        long logBudgetBytes = settings.longNumber("log.budget.bytes", 0, MAX_LOG_BUDGET_BYTES, 0);
        settings.require("data.dir");
        String unnamed = join == null ? "flotilla-kv" : KvConfig.ANY_DEPLOYMENT;
        String deploymentName = deployment == null ? unnamed : checkedName("deployment", deployment);
        if (!problems.isEmpty() || address == null || listen == null || dataDir == null) {
            explainComments();
            throw new KvConfigException(problems);
        }
        return new KvConfig(
                hostId,
                address,
                listen,
                deploymentName,
                members,
                isInitialMember,
                join,
                hasJoined,
                groups,
                keyTags,
                dataDir.toAbsolutePath().normalize(),
                httpPort,
                bodyBytes,
                thriftPort,
                threads,
                tls,
                insecure,
                cluster,
                clients,
                logBudgetBytes,
                allowsRollback);
    }

    /** Adds the likely cause to the problems of invalid values. It omits the values, one of which may be a secret. */
    private void explainComments() {
        settings.namesWithComments().stream()
                .filter(name -> !name.equals("data.dir"))
                .forEach(name -> problems.add(
                        name + " has a comment, which becomes part of its value; " + Settings.COMMENT_REMEDY));
    }

    private void checkPorts(@Nullable HostPort listen, String listening, int httpPort, int thriftPort) {
        if (listen != null && httpPort == listen.port()) {
            problems.add("http.port " + httpPort + " is also the port of " + listening);
        }
        if (httpPort > MAX_PORT) {
            problems.add("http.port is required: its default would exceed 65535 with " + listening);
        }
        if (thriftPort > 0 && (thriftPort == httpPort || (listen != null && thriftPort == listen.port()))) {
            problems.add("thrift.port " + thriftPort + " is also "
                    + (thriftPort == httpPort ? "http.port" : "the port of " + listening));
        }
    }

    private @Nullable HostPort join(ClusterSettings cluster) {
        String text = settings.get("join");
        if (text != null && settings.get("members") != null && !isRecorded) {
            problems.add("members and join are both given; use members to bootstrap a new cluster, or join to "
                    + "enter an existing one");
        }
        return cluster.seeds().isEmpty() ? null : cluster.seeds().get(0);
    }

    private ClientSettings readClientSettings() {
        boolean https = settings.flag("http.tls");
        if (https && settings.get("tls.cert") == null) {
            problems.add("http.tls needs tls.ca, tls.cert and tls.key; give them, or turn HTTPS off with"
                    + " --http.tls=false");
        }
        Duration timeout = settings.duration("request.timeout", ClientSettings.DEFAULT_TIMEOUT);
        if (timeout.toMillis() < 100 || timeout.toMillis() > 30_000) {
            problems.add("request.timeout must be within 100ms..30s, not " + settings.get("request.timeout"));
        }
        String token = settings.get("auth.token");
        if (token != null && !token.matches("[!-~]+")) {
            problems.add("auth.token must be printable ASCII without spaces");
        }
        Path authFile = file("auth.file");

        int historyBytes = settings.number("watch.history.bytes", MIN_HISTORY_BYTES, MAX_HISTORY_BYTES, 0);
        return new ClientSettings(
                https,
                authFile == null ? null : authFile.toAbsolutePath(),
                settings.flag("http.insecure") && !(https && authFile != null),
                token,
                timeout,
                allowedHosts(),
                historyBytes);
    }

    private List<String> allowedHosts() {
        String text = settings.get("http.allowed.hosts");
        List<String> names = new ArrayList<>();
        for (String name : text == null ? new String[0] : text.split(",", -1)) {
            if (!name.strip().matches(NAME)) {
                problems.add("http.allowed.hosts has the invalid entry \"" + name.strip()
                        + "\"; give DNS names without a port or wildcard");
            }
            names.add(name.strip());
        }
        return List.copyOf(names);
    }

    /** Returns the unparsed list of known hosts. */
    private String hosts() {
        String others = settings.get(NodeRecord.OTHERS);
        if (others != null) {
            return others;
        }
        if (settings.get("members") == null && settings.get("join") == null) {
            problems.add(
                    "members is missing; set it to bootstrap a new cluster, or set join to enter an existing " + "one");
        }
        return settings.get("members") == null ? "" : settings.require("members");
    }

    /** Returns the address of a joining host, and adds it to {@code members}. */
    private @Nullable HostPort ownAddress(String hostId, SortedMap<String, HostPort> members) {
        if (settings.get("join") == null && settings.get(NodeRecord.OTHERS) == null) {
            return null; // the missing setting is already reported
        }
        String text = settings.require("host.address");
        HostPort address = text.isEmpty() ? null : address("host.address", text);
        if (address != null && address.isWildcard()) {
            problems.add("host.address " + address
                    + " is a wildcard; a joining host needs an address that its peers can connect to");
        }
        if (address != null) {
            members.put(hostId, address);
        }
        return address;
    }

    private SortedMap<String, HostPort> parseMembers(String text) {
        TreeMap<String, HostPort> members = new TreeMap<>();
        Map<HostPort, String> owners = new LinkedHashMap<>();
        for (String member : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            int equals = member.indexOf('=');
            if (equals < 0) {
                problems.add("members has the invalid entry \"" + member.strip() + "\"; each member is name=host:port");
                continue;
            }
            String id =
                    checkedName("a name in members", member.substring(0, equals).strip());
            HostPort at = address("members", member.substring(equals + 1).strip());
            if (members.containsKey(id)) {
                problems.add("members names the host " + id + " twice");
            } else if (at != null) {
                members.put(id, at);
                String other = owners.putIfAbsent(at, id);
                if (other != null && !isRecorded) { // a node may have taken over another node's former address
                    problems.add("members gives the address " + at + " to both " + other + " and " + id);
                }
                if (at.isWildcard()) {
                    problems.add("members gives " + id + " the wildcard address " + at
                            + "; use an address that its peers can connect to");
                }
            }
        }
        return members;
    }

    private @Nullable HostPort address(String hostId, Map<String, HostPort> members) {
        HostPort member = members.get(hostId);
        if (member == null && !hostId.isEmpty() && settings.get("members") != null) {
            problems.add("host.id " + hostId + " is not among the members " + members.keySet());
        }
        String given = settings.get("host.address");
        if (given == null) {
            return member;
        }
        HostPort address = address("host.address", given);
        if (address != null && member != null) {
            boolean same = address.equals(member) || (address.isWildcard() && address.port() == member.port());
            if (!same && isRecorded && !address.isWildcard()) {
                members.put(hostId, address); // the host has a new address
            } else if (!same) {
                problems.add("host.address " + address + " contradicts members, where " + hostId + " is at " + member);
            }
        }
        return address;
    }

    private KvConfig.@Nullable Tls tls() {
        List<String> names = List.of("tls.ca", "tls.cert", "tls.key");
        List<String> given = names.stream().filter(n -> settings.get(n) != null).toList();
        if (given.isEmpty()) {
            return null;
        }
        if (given.size() < names.size()) {
            problems.add("TLS needs all of " + names + ", but only " + given + " is given");
        }
        Path ca = file("tls.ca");
        Path certificate = file("tls.cert");
        Path key = file("tls.key");
        return ca == null || certificate == null || key == null ? null : new KvConfig.Tls(ca, certificate, key);
    }

    private void checkPlaintext(
            Map<String, HostPort> members, @Nullable HostPort listen, boolean tls, boolean insecure) {
        boolean tlsNamed =
                settings.get("tls.ca") != null || settings.get("tls.cert") != null || settings.get("tls.key") != null;
        if (tlsNamed && insecure) {
            problems.add("insecure=true contradicts the tls settings: choose one");
        }
        boolean beyond = (listen != null && !listen.isLoopback())
                || members.values().stream().anyMatch(m -> !m.isLoopback());
        if (beyond && !tls && !tlsNamed && !insecure) {
            problems.add("non-loopback addresses require TLS; set tls.ca, tls.cert and tls.key, with http.tls and"
                    + " auth.file for clients, or allow plaintext with insecure=true");
        } else if (settings.get(NodeRecord.USED_TLS) != null && !tlsNamed && !insecure) {
            problems.add("the last start of this node used TLS; set tls.ca, tls.cert and tls.key, or turn TLS off"
                    + " with --insecure");
        }
    }

    private void checkHttpSecurity(HostPort listen, ClientSettings clients) {
        List<String> missing = new ArrayList<>();
        if (!clients.https()) {
            missing.add("http.tls");
        }
        if (settings.get("auth.file") == null) {
            missing.add("auth.file");
        }
        if (!missing.isEmpty() && !clients.insecure()) {
            problems.add("HTTP on " + listen.host() + " is beyond loopback, and needs HTTPS and roles; set "
                    + String.join(" and ", missing) + ", or waive them with http.insecure=true");
        }
    }

    private @Nullable Path file(String name) {
        String value = settings.get(name);
        Path path = value == null ? null : path(name, value);
        if (path != null && Files.isDirectory(path)) {
            problems.add(name + " " + path + " is a directory; name a file, or check that the mounted secret has it");
            return null;
        }
        if (path != null && !Files.isReadable(path)) {
            problems.add(name + " " + path + " is not a readable file");
            return null;
        }
        if (path != null && path.toFile().length() > TextFile.MAX_BYTES) {
            problems.add(name + " " + TextFile.tooLarge(path));
            return null;
        }
        return path;
    }

    private @Nullable Path path(String name, String value) {
        if (value.isEmpty()) {
            return null; // already reported as missing
        }
        try {
            return Path.of(value);
        } catch (InvalidPathException e) {
            problems.add(name + " is not a valid path: " + e.getMessage());
            return null;
        }
    }

    private @Nullable HostPort address(String where, String text) {
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            problems.add(where + ": " + e.getMessage());
            return null;
        }
    }

    private String checkedName(String what, String value) {
        if (!value.isEmpty() && !value.matches(NAME)) {
            problems.add(what + " must be 1 to 255 characters of A-Z a-z 0-9 . _ -, not \"" + value + "\"");
        }
        if (value.isEmpty() && what.startsWith("a name")) {
            problems.add(what + " is empty");
        }
        return value;
    }
}

package io.flotilla.server;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.server.settings.InvalidSettings;
import io.flotilla.server.settings.UnrenderedSetting;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable settings of a {@link ClusterServer}. All servers of a cluster have the same ones, except for their id,
 * addresses, zone and certificate. The methods of {@link Builder} describe each, and give its name in a file.
 */
public final class ServerSettings {
    private static final String LOOPBACK = "(?i)(localhost|127\\.[0-9]+\\.[0-9]+\\.[0-9]+|\\[::1]):[0-9]+";

    /** When initial members with empty directories create a cluster. */
    public enum BootstrapMode {
        /** As soon as all are up and reach no member, also if they have only lost their disks. For tests and trials. */
        AUTO,
        /** Only after {@link ClusterAdmin#init}, {@link StoppedServer#bootstrap} or a restore. For production. */
        MANUAL
    }

    private final String deployment;
    private final String id;
    private final Path directory;
    private final Path stateDirectory;
    private final String listenAddress;
    private final String advertisedAddress;
    private final SortedMap<String, String> initialMembers;
    private final SortedMap<String, String> seeds;
    private final int replicas;
    private final BootstrapMode bootstrap;
    private final @Nullable String monitorAddress;
    private final @Nullable Duration electionTimeout;
    private final @Nullable Duration replaceAfter;
    private final Duration checkInterval;
    private final @Nullable Long logBudgetBytes;
    private final boolean allowsRollback;
    private final String zone;
    private final List<String> doubts;
    private final NettyTransportConfig transport;
    private final ClientAccess.Roles roles;
    private final boolean isolated;

    private ServerSettings(Builder values) {
        this.deployment = Objects.requireNonNullElse(values.deployment, "flotilla");
        this.id = Objects.requireNonNullElse(values.id, "s1");
        this.directory = values.directory.toAbsolutePath().normalize();
        this.stateDirectory = values.stateDirectory == null
                ? directory.resolve("state")
                : values.stateDirectory.toAbsolutePath().normalize();
        this.initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(values.initialMembers));
        this.seeds = Collections.unmodifiableSortedMap(new TreeMap<>(values.seeds));
        String listed = initialMembers.getOrDefault(id, seeds.get(id));
        this.advertisedAddress = firstOf(values.advertisedAddress, listed, values.listenAddress);
        this.listenAddress = firstOf(values.listenAddress, advertisedAddress, null);
        this.replicas = values.replicas;
        boolean isLocal = Stream.of(List.of(listenAddress, advertisedAddress), initialMembers.values(), seeds.values())
                .flatMap(Collection::stream)
                .allMatch(ServerSettings::isLoopback);
        this.bootstrap =
                Objects.requireNonNullElse(values.bootstrap, isLocal ? BootstrapMode.AUTO : BootstrapMode.MANUAL);
        this.monitorAddress = values.monitorAddress;
        this.electionTimeout = values.electionTimeout;
        this.replaceAfter = values.replaceAfter;
        this.checkInterval = values.checkInterval;
        this.logBudgetBytes = values.logBudgetBytes;
        this.allowsRollback = values.allowsRollback;
        this.zone = values.zone;
        this.doubts = values.doubts;
        this.transport = values.transport;
        boolean plaintextLoopback = transport.tls() == null && transport.tlsManagers() == null && !transport.insecure();
        this.isolated = isStandalone()
                && values.listenAddress == null
                && values.advertisedAddress == null
                && values.roles.byClient().isEmpty();
        this.roles = values.roles.byClient().isEmpty() && plaintextLoopback && !isolated
                ? ClientAccess.admins(ClientAccess.ANY_CLIENT)
                : values.roles;
    }

    /**
     * Returns a builder. With no other setting, the server runs alone on {@code 127.0.0.1:7001}, and refuses every peer
     * and every client.
     *
     * <p>{@code directory}: where the server keeps its log and snapshots. It is the only required setting.
     */
    public static Builder builder(Path directory) {
        return new Builder(directory);
    }

    /**
     * Reads settings from a file of {@code name = value} lines, in which {@code #} begins a comment line. Lists are
     * separated by commas, and relative paths start at the file's directory. The environment overrides the file: with
     * the prefix {@code ORDERS_}, {@code initial.members} is {@code ORDERS_INITIAL_MEMBERS}.
     *
     * @param environmentPrefix empty to ignore the environment
     * @throws FlotillaException.InvalidRequest if the file cannot be read, or a setting is unknown, repeated,
     *     {@linkplain UnrenderedSetting unrendered} or invalid; the message names it and the remedy
     */
    public static ServerSettings load(Path file, String environmentPrefix) {
        return SettingsFile.read(file, environmentPrefix, System.getenv()).build();
    }

    /**
     * Reads settings from a map, such as the configuration of a framework. Names and values are those of a {@linkplain
     * #load file}, and relative paths start at the working directory. The map is not kept.
     *
     * @param prefix such as {@code "flotilla."}, or empty. Entries whose keys lack it are ignored
     * @throws FlotillaException.InvalidRequest if a setting is unknown, empty or invalid; the message names it
     */
    public static ServerSettings of(Map<String, String> entries, String prefix) {
        return SettingsFile.read(entries, Objects.requireNonNull(prefix, "prefix"));
    }

    /** The names of all settings, without a prefix, for a configuration that cannot list its entries. Unmodifiable. */
    public static List<String> names() {
        return SettingsFile.NAMES;
    }

    public String deployment() {
        return deployment;
    }

    public String id() {
        return id;
    }

    /** An absolute path. */
    public Path directory() {
        return directory;
    }

    /** An absolute path, under which the state machines should keep their files. */
    public Path stateDirectory() {
        return stateDirectory;
    }

    public String listenAddress() {
        return listenAddress;
    }

    public String advertisedAddress() {
        return advertisedAddress;
    }

    /** Addresses by id. */
    public SortedMap<String, String> initialMembers() {
        return initialMembers;
    }

    /** Addresses by id. */
    public SortedMap<String, String> seeds() {
        return seeds;
    }

    public int replicas() {
        return replicas;
    }

    /** The value of {@link Builder#bootstrap}. */
    public BootstrapMode bootstrap() {
        return bootstrap;
    }

    /** The value of {@link Builder#monitorAddress}, if it is set. */
    public Optional<String> monitorAddress() {
        return Optional.ofNullable(monitorAddress);
    }

    /** The value of {@link Builder#electionTimeout}, if it is set. */
    public Optional<Duration> electionTimeout() {
        return Optional.ofNullable(electionTimeout);
    }

    /** The value of {@link Builder#replaceAfter}, if it is set. */
    public Optional<Duration> replaceAfter() {
        return Optional.ofNullable(replaceAfter);
    }

    /** The value of {@link Builder#checkInterval}. */
    public Duration checkInterval() {
        return checkInterval;
    }

    /** The value of {@link Builder#logBudgetBytes}, if it is set. */
    public Optional<Long> logBudgetBytes() {
        return Optional.ofNullable(logBudgetBytes);
    }

    public String zone() {
        return zone;
    }

    public NettyTransportConfig transport() {
        return transport;
    }

    public ClientAccess.Roles roles() {
        return roles;
    }

    /** The addresses at which a client can find the cluster: this server's, the seeds and the initial members. */
    public List<String> clientSeeds() {
        SortedMap<String, String> all = peers();
        all.put(id, advertisedAddress);
        return all.values().stream().distinct().toList();
    }

    /** The values of the file or the environment that are probably not what was meant. */
    List<String> doubts() {
        return doubts;
    }

    /** The optional settings that all servers should share, as texts by name. */
    Map<String, String> tuning() {
        return new TreeMap<>(Map.of(
                "election.timeout",
                electionTimeout().map(time -> time.toMillis() + "ms").orElse("unset"),
                "replace.after",
                replaceAfter().map(time -> time.toSeconds() + "s").orElse("unset")));
    }

    /** Whether the server runs alone, because it has neither initial members nor seeds. */
    boolean isStandalone() {
        return initialMembers.isEmpty() && seeds.isEmpty();
    }

    /** Whether the settings name no address and no client, so that nobody has chosen to open the default port. */
    boolean isIsolated() {
        return isolated;
    }

    /** The check of a client's role. */
    ClientAccess access() {
        return !isolated
                ? roles
                : request -> {
                    throw new FlotillaException.PermissionDenied("server " + id
                            + " accepts no clients, because its settings name no address and no client; add the line"
                            + " clients.admins = " + request.client()
                            + ", or name it in clients.writers or clients.readers."
                            + " Without TLS, every user of the server's machine can claim that name");
                };
    }

    static boolean isLoopback(String address) {
        return address.matches(LOOPBACK);
    }

    /** The servers that bootstrap the cluster. */
    SortedMap<String, String> founders() {
        return isStandalone() ? new TreeMap<>(Map.of(id, advertisedAddress)) : initialMembers;
    }

    /** A new map of the other servers that the settings name. */
    SortedMap<String, String> peers() {
        SortedMap<String, String> all = new TreeMap<>(initialMembers);
        // A seed may have taken over the address of an initial member that is gone.
        all.values().removeAll(seeds.values());
        all.putAll(seeds);
        all.remove(id);
        all.values().remove(advertisedAddress);
        return all;
    }

    NodeHostConfig.Builder hostConfig() {
        boolean anyPort = advertisedAddress.endsWith(":0");
        NodeHostConfig.Builder config = NodeHostConfig.builder(
                        deployment, id, directory, LmdbLogDb.factory(), NettyTransport.factory(transport))
                .listenAddress(listenAddress)
                .addresses(peers())
                .allowRollback(allowsRollback)
                .stateDirectory(stateDirectory);
        return anyPort ? config : config.advertisedAddress(advertisedAddress);
    }

    private static String firstOf(@Nullable String first, @Nullable String second, @Nullable String third) {
        return first != null ? first : second != null ? second : third != null ? third : "127.0.0.1:7001";
    }

    /** Collects the settings; {@link #build} checks them together. */
    public static final class Builder {
        private final Path directory;
        private @Nullable String deployment;
        private @Nullable String id;
        private @Nullable Path stateDirectory;
        private boolean allowsRollback;
        private @Nullable String listenAddress;
        private @Nullable String advertisedAddress;
        private Map<String, String> initialMembers = Map.of();
        private Map<String, String> seeds = Map.of();
        private int replicas = 3;
        private @Nullable BootstrapMode bootstrap;
        private @Nullable String monitorAddress;
        private @Nullable Duration electionTimeout;
        private @Nullable Duration replaceAfter;
        private Duration checkInterval = Duration.ofDays(1);
        private @Nullable Long logBudgetBytes;
        private String zone = "";
        private List<String> doubts = List.of();
        private NettyTransportConfig transport = NettyTransportConfig.loopback();
        private ClientAccess.Roles roles = ClientAccess.readers();

        private Builder(Path directory) {
            this.directory = Objects.requireNonNull(directory, "directory");
        }

        /** {@code deployment}: the name of the cluster, fixed at the first start. The default is {@code flotilla}. */
        public Builder deployment(String name) {
            deployment = Objects.requireNonNull(name, "name");
            return this;
        }

        /** {@code id}: this server's name, fixed at the first start. Only a server that runs alone may omit it. */
        public Builder id(String name) {
            id = Objects.requireNonNull(name, "name");
            return this;
        }

        /** {@code state.directory}: the files of the state machines. The default is {@code state} in the directory. */
        public Builder stateDirectory(Path path) {
            stateDirectory = Objects.requireNonNull(path, "path");
            return this;
        }

        /** {@code listen}: the {@code host:port} to bind. The default is the advertised address. */
        public Builder listenAddress(String address) {
            listenAddress = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * {@code advertise}: the {@code host:port} that servers and clients dial. The default is this server's entry in
         * the initial members or the seeds, or else the listen address.
         */
        public Builder advertisedAddress(String address) {
            advertisedAddress = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * {@code initial.members}: the servers that bootstrap the cluster, as {@code id=host:port,...}. All must be up
         * for the first start. Any other server joins through them. Leave this unchanged afterwards.
         */
        public Builder initialMembers(Map<String, String> addressById) {
            initialMembers = Map.copyOf(addressById);
            return this;
        }

        /**
         * {@code seeds}: further servers to join through once the first ones are gone, in the same form.
         */
        public Builder seeds(Map<String, String> addressById) {
            seeds = Map.copyOf(addressById);
            return this;
        }

        /**
         * {@code replicas}: the copies of each group, 1 to 31, and 3 by default. A smaller cluster has one on each
         * server. A higher value takes effect as servers restart with it; a lower one never does.
         */
        public Builder replicas(int count) {
            replicas = count;
            return this;
        }

        /**
         * {@code bootstrap}: {@code auto}, or {@code manual}, with which empty directories form a cluster only on
         * {@code flotilla init}. The default is {@code auto} only if all addresses of servers are on loopback. If
         * {@code initial.members} lists only one server, that server needs the command in both modes.
         */
        public Builder bootstrap(BootstrapMode mode) {
            bootstrap = Objects.requireNonNull(mode, "mode");
            return this;
        }

        /**
         * {@code monitor.listen}: the {@code host:port} on which the server answers {@code /livez}, {@code /readyz} and
         * {@code /metrics}, in plain HTTP and without authentication. Off by default.
         */
        public Builder monitorAddress(String address) {
            monitorAddress = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * {@code election.timeout}: 300 ms to 30 s, and at least four round trips. Each replica takes it at its next
         * start, and keeps it. Without it, a new replica gets the resolver's, or 1 s.
         */
        public Builder electionTimeout(Duration time) {
            electionTimeout = Objects.requireNonNull(time, "time");
            return this;
        }

        /**
         * {@code replace.after}: how long a server is down, or a replica has failed, before its replicas are replaced;
         * 1 s to 365 days, or zero for never. Without it, the cluster keeps its value, which is zero at first.
         */
        public Builder replaceAfter(Duration time) {
            replaceAfter = Objects.requireNonNull(time, "time");
            return this;
        }

        /**
         * {@code check.interval}: how often the server compares the replicas of each changed group that it leads; 1 s
         * to 365 days, or zero for never. The default is one day.
         */
        public Builder checkInterval(Duration time) {
            checkInterval = Objects.requireNonNull(time, "time");
            return this;
        }

        /**
         * {@code log.budget.bytes}: how much applied log the server keeps. The default is 1 GiB plus the size of its
         * states. It overrides {@link io.flotilla.config.EngineConfig#logBudgetBytes}.
         */
        public Builder logBudgetBytes(long bytes) {
            logBudgetBytes = bytes;
            return this;
        }

        /**
         * {@code allow.rollback}: {@code true} keeps this server's data readable by release 0.13, at the cost of slower
         * writes. Remove it before the server returns to 0.13.
         */
        public Builder allowRollback(boolean value) {
            allowsRollback = value;
            return this;
        }

        /** {@code zone}: placement spreads each group over as many zones as it can. Empty by default. */
        public Builder zone(String name) {
            zone = Objects.requireNonNull(name, "name");
            return this;
        }

        /**
         * {@code tls.ca}, {@code tls.certificate} and {@code tls.key}: the PEM files for mutual TLS. Without them, only
         * loopback addresses are allowed.
         *
         * <p>{@code insecure}: {@code true} allows plaintext on any address.
         */
        public Builder transport(NettyTransportConfig config) {
            transport = Objects.requireNonNull(config, "config");
            return this;
        }

        /**
         * {@code clients.readers}, {@code clients.writers} and {@code clients.admins}: lists of client names, in which
         * {@code *} stands for all. Without any, every client is refused, unless the settings name a plaintext loopback
         * address, on which every client is an administrator.
         */
        public Builder roles(ClientAccess.Roles clients) {
            roles = Objects.requireNonNull(clients, "clients");
            return this;
        }

        Builder doubts(List<String> lines) {
            doubts = List.copyOf(lines);
            return this;
        }

        private void checkOptional(Map<String, String> problems) {
            if (monitorAddress != null
                    && !(monitorAddress.matches("[^\\s/]+:[1-9][0-9]{0,4}")
                            && Integer.parseInt(monitorAddress.replaceFirst(".*:", "")) <= 65_535)) {
                problems.put(
                        "monitor.listen",
                        "monitor.listen must be host:port, such as 0.0.0.0:7100, not " + monitorAddress);
            }
            if (electionTimeout != null && !isWithin(electionTimeout, Duration.ofMillis(300), Duration.ofSeconds(30))) {
                problems.put("election.timeout", "election.timeout must be within 300ms..30s, not " + electionTimeout);
            }
            if (replaceAfter != null
                    && !replaceAfter.isZero()
                    && !isWithin(replaceAfter, Duration.ofSeconds(1), Duration.ofDays(365))) {
                problems.put("replace.after", "replace.after must be 0 or within 1s..365d, not " + replaceAfter);
            }
            if (!checkInterval.isZero() && !isWithin(checkInterval, Duration.ofSeconds(1), Duration.ofDays(365))) {
                problems.put("check.interval", "check.interval must be 0 or within 1s..365d, not " + checkInterval);
            }
            try {
                var unused = EngineConfig.DEFAULT.withLogBudgetBytes(Objects.requireNonNullElse(logBudgetBytes, 0L));
            } catch (FlotillaException e) {
                problems.put("log.budget.bytes", "log.budget.bytes: " + e.getMessage());
            }
        }

        private static boolean isWithin(Duration time, Duration least, Duration most) {
            return time.compareTo(least) >= 0 && time.compareTo(most) <= 0;
        }

        /**
         * Validates and builds the settings.
         *
         * @throws FlotillaException.InvalidRequest if settings are invalid or conflict
         */
        public ServerSettings build() {
            ServerSettings settings = new ServerSettings(this);
            Map<String, String> problems = new LinkedHashMap<>(); // by the name of their setting
            String address = listenAddress == null ? "advertise" : "listen";
            if (!settings.listenAddress.matches(".+:[0-9]+")) {
                problems.put(address, "the server's address must be host:port, not " + settings.listenAddress);
            } else if (settings.isStandalone() && !isLoopback(settings.listenAddress)) {
                problems.put(
                        address,
                        "initial.members is not set, so the server would run alone, which needs a loopback address"
                                + " and not " + settings.listenAddress
                                + "; set initial.members, or seeds to join a cluster");
            }
            if (!settings.isStandalone() && id == null) {
                problems.put("id", "id is not set; give each server its own");
            } else if (!settings.isStandalone()
                    && listenAddress == null
                    && advertisedAddress == null
                    && !initialMembers.containsKey(settings.id)
                    && !seeds.containsKey(settings.id)) {
                problems.put(
                        "id",
                        "server " + id + " is not in initial.members " + settings.initialMembers.keySet()
                                + "; correct its id, or set listen so that it joins them");
            }
            if (settings.directory.startsWith(settings.stateDirectory)) {
                problems.put(
                        "state.directory",
                        "state.directory must not contain directory " + settings.directory + "; omit it");
            }
            if (replicas < 1 || replicas > 31) {
                problems.put("replicas", "replicas must be within 1..31, not " + replicas);
            }
            checkOptional(problems);
            if (!problems.isEmpty()) {
                throw InvalidSettings.error(String.join("; ", problems.values()), problems.keySet());
            }
            NodeHostConfig.addressBook(initialMembers);
            NodeHostConfig.addressBook(seeds);
            PlacementConfig.Host anyHost = new PlacementConfig.Host("", zone, false);
            PlacementConfig.ofRegistry(1, Map.of(settings.id, anyHost));
            settings.peers().keySet().forEach(peer -> PlacementConfig.ofRegistry(1, Map.of(peer, anyHost)));
            settings.hostConfig().build();
            return settings;
        }
    }
}

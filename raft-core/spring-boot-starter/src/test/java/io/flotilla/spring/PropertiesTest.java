package io.flotilla.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.FlotillaException;
import io.flotilla.config.ClientConfig;
import io.flotilla.server.ServerSettings;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.util.FileSystemUtils;

class PropertiesTest {
    private static final String DIRECTORY = "flotilla.directory: data";

    @Test
    void variablesOverrideAFileWithListsAndPlaceholders() throws IOException {
        FlotillaProperties properties = server(
                Map.of(
                        "FLOTILLA_ID", "b",
                        "FLOTILLA_STATE_MEMORY_BYTES", "1GiB",
                        "FLOTILLA_ELECTION_TIMEOUT", "3s",
                        "FLOTILLA_SERVICE_HOST", "other"),
                """
                flotilla:
                  directory: data/${flotilla.id}
                  id: a
                  groups: 8
                  election-timeout: 2s
                  initial-members: [a=127.0.0.1:26101, b=127.0.0.1:26102]
                """);
        ServerSettings settings = properties.serverSettings();

        assertThat(settings.directory().toString()).endsWith("data/b");
        assertThat(settings.listenAddress()).isEqualTo("127.0.0.1:26102");
        assertThat(settings.electionTimeout()).contains(Duration.ofSeconds(3));
        assertThat(properties.groups()).isEqualTo(8);
        assertThat(properties.stateMemoryBytes()).isEqualTo(1 << 30);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "replace.after: 30d",
                "replace.after: 30 d",
                "replace-after: 720h",
                "replaceAfter: P30D",
                "replace_after: PT43200M"
            })
    void timeHasEverySpelling(String line) throws IOException {
        assertThat(server("flotilla." + line, DIRECTORY).serverSettings().replaceAfter())
                .contains(Duration.ofDays(30));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "log.budget.bytes: 2147483648",
                "log.budget.bytes: 2GiB",
                "log.budget.bytes: 2 Gi",
                "log.budget-bytes: 2GB",
                "log-budget-bytes: 2048MB"
            })
    void sizeHasEverySpelling(String line) throws IOException {
        assertThat(server("flotilla." + line, DIRECTORY).serverSettings().logBudgetBytes())
                .contains(2L << 30);
    }

    @ParameterizedTest
    @ValueSource(strings = {"initial.members: '${A:}'", "initial.members: '${A:},${B:}'", "seeds: []"})
    void namedServerWithoutItsPeersBootstrapsNoClusterOfItsOwn(String peers) {
        assertThatThrownBy(() -> server("flotilla: {directory: data, id: a, " + peers + "}")
                        .serverSettings())
                .hasMessageContaining("this server would run alone");
    }

    @Test
    void emptyValueOfAProfileUnsetsAnOptionalSetting() throws IOException {
        ServerSettings settings = server(
                        "flotilla: {zone: '${ZONE:}', election.timeout: '${TIME:}', initial-members: []}",
                        "flotilla: {directory: data, zone: east, initial.members: [a=a.example:7001]}")
                .serverSettings();

        assertThat(settings.zone()).isEmpty();
        assertThat(settings.electionTimeout()).isEmpty();
        assertThat(settings.initialMembers()).isEmpty();
    }

    @Test
    void directoryMayBeAUrlButKeepsTheDataOfRelease09() throws IOException {
        String line = "flotilla.directory: file:./url-data";
        assertThat(server(line).serverSettings().directory())
                .isEqualTo(Path.of("url-data").toAbsolutePath());

        Path released = Files.createDirectories(Path.of("file:./url-data"));
        try {
            assertThat(server(line).serverSettings().directory()).isEqualTo(released.toAbsolutePath());
        } finally {
            FileSystemUtils.deleteRecursively(Path.of("file:."));
        }
    }

    @Test
    void tlsFileMayBeAPathAUrlOrInAJar(@TempDir Path directory) throws IOException {
        Path ca = Files.writeString(directory.resolve("ca.pem"), "ca");
        Path jar = directory.resolve("application.jar");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new ZipEntry("a.key"));
            out.write("key".getBytes(UTF_8));
        }
        Environment environment = environment(
                Map.of(),
                DIRECTORY,
                "flotilla.tls: {ca: '%s', certificate: '%s', key: 'classpath:a.key'}".formatted(ca, ca.toUri()));

        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()})) {
            NettyTransportConfig.TlsFiles files =
                    Objects.requireNonNull(FlotillaProperties.ofServer(environment, new DefaultResourceLoader(loader))
                            .serverSettings()
                            .transport()
                            .tls());

            assertThat(List.of(files.ca(), files.certificate())).containsOnly(ca);
            assertThat(files.key()).hasContent("key");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(files.key())))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void clientHasItsOwnProperties() throws IOException {
        ClientConfig config = client(Map.of(), "flotilla: {seeds: '127.0.0.1:26101, 127.0.0.1:26102', name: web}");

        assertThat(config.seeds()).containsExactly("127.0.0.1:26101", "127.0.0.1:26102");
        assertThat(config).returns("web", ClientConfig::name).returns("flotilla", ClientConfig::deployment);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            initial-member      | a=b:1          | did you mean flotilla.initial.members?
            colour              | red            | unknown setting; remove it, or use one of [deployment,
            id[0]               | a              | unknown setting
            name                | web            | only a client has it
            election.timeout    | 2              | as a whole number with its unit
            election-timeout    | soon           | as a whole number with its unit
            election-timeout    | PT1M           | must be within 300ms..30s
            replace-after       | 5us            | whole milliseconds
            replace-after       | -5s            | zero or more
            zone                | ${NO}          | has no value; set NO
            state-directory     | a/{{ state }}  | templates are not expanded
            bootstrap           | ${NO:}         | it is empty
            bootstrap           | later          | auto or manual
            groups              | 0              | within 1..
            groups              | 2.9            | a whole number
            replicas            | 2.9            | must be a number
            replicas            | 40             | within 1..31
            application-version | 1.0            | within 0..
            state.memory.bytes  | 256            | at least 8MiB
            log.budget.bytes    | 1.5GB          | a size such as
            log.budget.bytes    | 9999999999TB   | a size such as
            listen              | nowhere        | must be host:port
            initial-members     | [a]            | write id=host:port
            insecure            | maybe          | true or false
            directory           | classpath:data | must be a path
            state-directory     | pom.xml/state  | is a file; name a directory
            tls.ca              | missing.pem    | check the path
            tls.ca              | classpath:none | check its name
            tls.ca              | https://ca/pem | write a path
            """)
    void wrongPropertyOfAServerIsNamedWithItsLineAndRemedy(String name, String value, String remedy) {
        assertThatThrownBy(() -> {
                    FlotillaProperties properties = server("# first\nflotilla." + name + ": " + value, DIRECTORY);
                    properties.serverSettings();
                    properties.groups();
                    properties.applicationVersion();
                    properties.stateMemoryBytes();
                })
                .isInstanceOf(StartFailure.class)
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContainingAll(remedy, "Origin of flotilla." + name + ": Byte array resource [file 0] - 2:");
    }

    @ParameterizedTest
    @ValueSource(strings = {"40", "many"})
    void errorHasTheOriginOfOnlyItsOwnSetting(String count) {
        assertThatThrownBy(() -> server("flotilla: {directory: data, zone: replicas, replicas: " + count + "}")
                        .serverSettings())
                .hasMessageContaining("Origin of flotilla.replicas")
                .hasMessageNotContainingAny("Origin of flotilla.zone", "Origin of flotilla.directory");
    }

    @Test
    void twoSpellingsInOneFileMustAgree() {
        assertThatThrownBy(() -> server("flotilla: {election.timeout: 1s, election-timeout: 2s}"))
                .hasMessageStartingWith("flotilla.election-timeout: it is also set as flotilla.election.timeout");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FLOTILLA_DIRECTORY | data              | flotilla.directory: only a server has it
            FLOTILLA_SEED      | 127.0.0.1:26101   | flotilla.seed: unknown setting; did you mean flotilla.seeds?
            FLOTILLA_SEEDS     | a=127.0.0.1:26101 | flotilla.seeds: an application without an Entity or
            FLOTILLA_SEEDS     | 127.0.0.1         | a seed
            FLOTILLA_INSECURE  | maybe             | flotilla.insecure: it must be true or false
            FLOTILLA_TLS_CA    | pom.xml           | flotilla.tls.*: TLS needs all
            """)
    void wrongVariableOfAClientIsNamed(String variable, String value, String message) {
        assertThatThrownBy(() -> client(Map.of(variable, value), "flotilla.seeds: 127.0.0.1:26101"))
                .isInstanceOf(StartFailure.class)
                .hasMessageStartingWith(message)
                .hasMessageContaining(variable);
    }

    @Test
    void metadataForIdesHasEveryProperty() throws IOException {
        Set<String> names = new TreeSet<>(Set.of("management.health.flotilla.enabled"));
        Stream.concat(FlotillaProperties.SERVER.stream(), FlotillaProperties.CLIENT.stream())
                .forEach(name -> names.add("flotilla." + name));
        Path file = Path.of("src/main/resources/META-INF/spring-configuration-metadata.json");

        assertThat(new ObjectMapper().readTree(file.toFile()).findValuesAsText("name"))
                .containsExactlyInAnyOrderElementsOf(names);
    }

    private static FlotillaProperties server(String... files) throws IOException {
        return server(Map.of(), files);
    }

    private static FlotillaProperties server(Map<String, Object> variables, String... files) throws IOException {
        return FlotillaProperties.ofServer(environment(variables, files), new DefaultResourceLoader());
    }

    private static ClientConfig client(Map<String, Object> variables, String file) throws IOException {
        return FlotillaProperties.ofClient(environment(variables, file), new DefaultResourceLoader())
                .clientConfig()
                .build();
    }

    /** @param files in YAML; each overrides the later ones */
    private static Environment environment(Map<String, Object> variables, String... files) throws IOException {
        StandardEnvironment environment = new StandardEnvironment();
        String system = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        String ofJvm = StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME;
        // Maven passes its own options on to tests.
        environment.getPropertySources().replace(ofJvm, new MapPropertySource(ofJvm, Map.of("flotilla.version", "1")));
        environment.getPropertySources().replace(system, new SystemEnvironmentPropertySource(system, variables));
        for (int i = 0; i < files.length; i++) {
            String name = "file " + i;
            new YamlPropertySourceLoader()
                    .load(name, new ByteArrayResource(files[i].getBytes(UTF_8), name))
                    .forEach(environment.getPropertySources()::addLast);
        }
        ConfigurationPropertySources.attach(environment);
        return environment;
    }
}

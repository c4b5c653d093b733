package io.flotilla.example.kv.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.node.HostWiring;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KvConfigReaderTest {
    private static final List<String> GOOD = List.of(
            "--host.id=n2",
            "--members=n1=127.0.0.1:7001,n2=127.0.0.1:7002,n3=127.0.0.1:7003",
            "--data.dir=target/data");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @Test
    void defaultsAreFilledIn() throws Exception {
        KvConfig config = KvConfigReader.read(GOOD);

        assertThat(config.address()).isEqualTo(new HostPort("127.0.0.1", 7002));
        assertThat(config.httpPort()).isEqualTo(7003);
        assertThat(config.thriftPort())
                .as("no port is taken that nobody asked for")
                .isEqualTo(KvConfig.NO_PORT);
        assertThat(config.groups()).isEqualTo(3);
        assertThat(config.deployment()).isEqualTo("flotilla-kv");
        assertThat(config.dataDir()).isAbsolute();
        assertThat(config.tls()).isNull();
    }

    @Test
    void theElectionTimeoutReachesTheGroupsAndHasARange() throws Exception {
        KvConfig config = KvConfigReader.read(
                Stream.concat(GOOD.stream(), Stream.of("--election.timeout=3s")).toList());

        assertThat(HostWiring.group(config, 0).electionTimeoutMs()).isEqualTo(3000);
        assertThatThrownBy(() -> KvConfigReader.read(Stream.concat(GOOD.stream(), Stream.of("--election.timeout=10ms"))
                        .toList()))
                .hasMessageContaining("election.timeout must be within 300ms..30s");
    }

    @Test
    void flagsOverrideTheFileInAnyOrder() throws Exception {
        Path file = directory.resolve("node.properties");
        Files.writeString(file, """
            host.id = n1
            members = n1=127.0.0.1:7001, n2=127.0.0.1:7002
            data.dir = data
            groups = 5
            http.port = 8001
            thrift.port = 8002
            """, StandardCharsets.UTF_8);

        KvConfig config = KvConfigReader.read(List.of("--groups=9", file.toString(), "--threads=4"));

        assertThat(config.hostId()).isEqualTo("n1");
        assertThat(config.groups()).isEqualTo(9);
        assertThat(config.threads()).isEqualTo(4);
        assertThat(config.httpPort()).isEqualTo(8001);
        assertThat(config.thriftPort()).isEqualTo(8002);
        assertThat(config.members()).containsOnlyKeys("n1", "n2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    @SuppressWarnings("JdkObsolete") // the test names its encodings
    void aFileMeansTheSameHoweverAnEditorSavesIt(String encoding) throws Exception {
        String text = """
            host.id = "n1"\r
            members = 'n1=10.0.0.1:7001,n2=10.0.0.2:7001'\r
            data.dir = "/srv/kv/d\u00e4ta"\u00a0\r
            insecure = True\r
            """;
        for (String mark : List.of("", "\ufeff")) {
            Path file = Files.write(directory.resolve("node.properties"), (mark + text).getBytes(encoding));
            if (mark.isEmpty() && !encoding.equals("UTF-8")) {
                assertThatThrownBy(() -> KvConfigReader.read(List.of(file.toString())))
                        .hasMessageContainingAll("node.properties", "UTF-16 without a byte order mark");
                continue;
            }
            KvConfig config = KvConfigReader.read(List.of(file.toString()));
            assertThat(config.hostId()).isEqualTo("n1");
            assertThat(config.members()).containsOnlyKeys("n1", "n2");
            assertThat(config.dataDir()).isEqualTo(Path.of("/srv/kv/d\u00e4ta"));
            assertThat(config.insecure()).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        --colour=red                                           | flag --colour is unknown; valid settings: host.id
        --groups=0                                             | groups must be a whole number within 1..
        --groups=many                                          | groups must be a whole number
        --threads=65                                           | threads must be a whole number within 1..64
        --http.port=70000                                      | http.port must be a whole number within 0..65535
        --http.port=7002                                       | http.port 7002 is also the port of host.address
        --thrift.port=70000                                    | thrift.port must be a whole number within 0..65535
        --thrift.port=7002                                     | thrift.port 7002 is also the port of host.address
        --thrift.port=7003                                     | thrift.port 7003 is also http.port
        --host.address=127.0.0.1:7001                          | contradicts members, where n2 is at 127.0.0.1:7002
        --host.address=nonsense                                | expected host:port
        --host.address=127.0.0.1:99999                         | expected host:port
        --host.listen=0.0.0.0:7002                             | require TLS
        --host.listen=*:7002                                   | expected host:port or [v6]:port
        --host.listen=::1:7002                                 | expected host:port or [v6]:port
        --host.listen=127.0.0.1:9000 --http.port=9000          | http.port 9000 is also the port of host.listen 127.0.0.1:9000
        --members=n1=127.0.0.1:7001                            | host.id n2 is not among the members
        --members=n2=127.0.0.1:7001,n2=127.0.0.1:7002          | members names the host n2 twice
        --members=n1=127.0.0.1:7001,n2=127.0.0.1:7001          | gives the address 127.0.0.1:7001 to both n1 and n2
        --members=n2                                           | each member is name=host:port
        --members=n2=127.0.0.1                                 | expected host:port
        --members=n2=127.0.0.1:7002,                           | each member is name=host:port
        --members=n2=0.0.0.0:7002                              | wildcard address
        --members=n2=10.0.0.1:7002                             | require TLS
        --host.id=n 2                                          | host.id must be 1 to 255 characters
        --host.id=                                             | host.id is missing
        --data.dir=                                            | data.dir is missing
        --deployment=a/b                                       | deployment must be 1 to 255 characters
        --tls.ca=/nowhere/ca.pem                               | TLS needs all of
        --insecure=perhaps                                     | insecure must be true or false
        missing.properties                                     | the properties file missing.properties cannot be read
        """)
    void invalidSettingIsExplained(String argument, String words) {
        KvConfigException refused = refusal(with(argument.split(" (?=--)")));

        assertThat(refused.problems()).anySatisfy(problem -> assertThat(problem).contains(words));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        auth.file =                   | auth.file: it is empty
        auth.file = ""                | auth.file: it is empty
        replicas =                    | replicas: it is empty
        http.allowed.hosts = ${NAMES} | http.allowed.hosts: variables are not expanded
        auth.token = {{token}}        | auth.token: templates are not expanded
        auth.token = $KV_ADMIN_TOKEN_SECRET | auth.token: variables are not expanded
        zone = <no value>             | zone: a template has not expanded a variable
        zone = \u201ca\u201d          | zone: it has typographic quotes
        """)
    void unrenderedLineIsRefusedUnlessAFlagReplacesIt(String line, String words) throws Exception {
        String file = Files.writeString(directory.resolve("a.properties"), line).toString();

        assertThat(refusal(with(file))).hasMessageContaining(words);
        assertThat(KvConfigReader.read(with(file, "--" + line.split(" ", 2)[0] + "=")))
                .isEqualTo(KvConfigReader.read(GOOD));
    }

    @Test
    void unrenderedDirectoryThatHoldsANodeMustBeMovedFirst() throws Exception {
        Path literal = directory.resolve("{{ data }}");
        Files.createDirectories(literal.resolve("raft"));

        assertThat(refusal(with("--data.dir=" + literal))).hasMessageContaining(literal + " holds data: move it");
    }

    @Test
    void allProblemsAreListedTogether() {
        KvConfigException refused = refusal(List.of("--groups=0", "--colour=red", "--members=x", "--insecure=1"));

        assertThat(refused.problems()).hasSizeGreaterThanOrEqualTo(6);
        assertThat(refused).hasMessageContainingAll("groups", "colour", "members", "insecure", "host.id", "data.dir");
    }

    @Test
    void tlsFilesContradictInsecure() throws Exception {
        Path pem = Files.writeString(directory.resolve("x.pem"), "pem");
        KvConfigException refused =
                refusal(with("--insecure", "--tls.ca=" + pem, "--tls.cert=" + pem, "--tls.key=" + pem));

        assertThat(refused).hasMessageContaining("insecure=true contradicts the tls settings");
    }

    @Test
    void directoryInPlaceOfAFileIsRefusedWithItsSetting() {
        for (String name : List.of("tls.ca", "tls.cert", "tls.key", "auth.file")) {
            assertThat(refusal(with("--" + name + "=" + directory)))
                    .hasMessageContaining(name + " " + directory + " is a directory");
        }
    }

    @Test
    void secondFileAndRepeatedFlagAreRefused() throws Exception {
        Path file = Files.writeString(directory.resolve("a.properties"), "");

        assertThat(refusal(with(file.toString(), file.toString()))).hasMessageContaining("is a second file");
        assertThat(refusal(with("--groups=1", "--groups=2"))).hasMessageContaining("more than once");
    }

    @Test
    void settingThatAFileGivesTwiceIsRefused() throws Exception {
        Path file = Files.writeString(directory.resolve("a.properties"), "groups=3\ngroups = 4\n");

        assertThat(refusal(with(file.toString()))).hasMessageContaining("groups is given more than once in " + file);
    }

    @Test
    void malformedFileOrPathIsRefused() throws Exception {
        Path latin = Files.write(directory.resolve("latin.properties"), new byte[] {'a', '=', (byte) 0xe4});
        Path escape = Files.writeString(directory.resolve("escape.properties"), "host.id=\\u12\n");

        assertThat(refusal(with(latin.toString())))
                .hasMessageContaining("line 1 is not UTF-8")
                .hasMessageContaining("save the file as UTF-8")
                .hasMessageNotContaining("missing");
        assertThat(refusal(with(escape.toString()))).hasMessageContaining("cannot be read: Malformed");
        assertThat(refusal(with("no\0path"))).hasMessageContaining("cannot be read: Nul character");
    }

    @Test
    void unknownNameInTheFileIsRefusedWithItsPlace() throws Exception {
        Path file = Files.writeString(directory.resolve("a.properties"), "host.idd = n1\n");

        assertThat(refusal(with(file.toString()))).hasMessageContaining("host.idd in " + file);
    }

    @Test
    void insecureFlagAllowsPlaintextBeyondLoopback() throws Exception {
        assertThat(KvConfigReader.read(with("--members=n2=10.0.0.1:7002", "--insecure"))
                        .insecure())
                .isTrue();
    }

    @Test
    void wildcardAddressMayStandForTheMembersOwn() throws Exception {
        KvConfig config = KvConfigReader.read(
                with("--members=n2=10.0.0.1:7002", "--host.address=0.0.0.0:7002", "--insecure=true"));

        assertThat(config.address().isWildcard()).isTrue();
    }

    @Test
    void listenAddressIsASeparateSetting() throws Exception {
        KvConfig config = KvConfigReader.read(with("--host.listen=[::]:7102", "--insecure"));

        assertThat(config.address()).as("what others are told").isEqualTo(new HostPort("127.0.0.1", 7002));
        assertThat(config.listen()).isEqualTo(new HostPort("::", 7102));
        assertThat(config.httpPort()).isEqualTo(7103);
        assertThat(KvConfigReader.read(GOOD).listen()).isEqualTo(new HostPort("127.0.0.1", 7002));
        assertThat(KvConfigReader.read(with("--host.address=0.0.0.0:7002", "--host.listen=127.0.0.1:7002"))
                        .insecure())
                .as("only where it really listens is judged")
                .isFalse();
    }

    @Test
    void recordIsWrittenOnlyWhenItChanges() throws Exception {
        String data = "--data.dir=" + directory;
        NodeRecord.write(KvConfigReader.read(with(data)), null);
        Path inTheWay = Files.createDirectory(directory.resolve("node.properties.new")); // as a full disk would be
        NodeRecord.write(KvConfigReader.read(List.of(data)), null);
        Files.delete(inTheWay);

        NodeRecord.write(KvConfigReader.read(List.of(data, "--threads=7")), null);
        assertThat(NodeRecord.read(directory)).containsEntry("threads", "7");
    }

    @Test
    void addressFlagOverridesTheRecordedAddress() throws Exception {
        String data = "--data.dir=" + directory;
        NodeRecord.write(KvConfigReader.read(with(data, "--host.listen=127.0.0.1:7102")), null);
        KvConfig moved = KvConfigReader.read(List.of(data, "--host.address=127.0.0.2:7002"));

        assertThat(moved.address()).isEqualTo(new HostPort("127.0.0.2", 7002));
        assertThat(moved.listen()).as("as recorded").isEqualTo(new HostPort("127.0.0.1", 7102));
        assertThat(moved.members()).hasSize(3).containsEntry("n2", moved.address());
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0:1", "0:1", "[::]:1", "[0:0:0:0:0:0:0:0]:1"})
    void wildcardIsRecognised(String address) {
        assertThat(HostPort.parse(address).isWildcard()).isTrue();
        assertThat(HostPort.parse("127.0.0.1:1").isWildcard()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost:1", "127.0.0.1:1", "127.9.9.9:1", "[::1]:1"})
    void loopbackIsRecognised(String address) {
        assertThat(HostPort.parse(address).isLoopback()).isTrue();
        assertThat(HostPort.parse(address)).hasToString(address);
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.1:1", "example.org:1", "[2001:db8::1]:1", "0.0.0.0:1"})
    void otherAddressesAreNotLoopback(String address) {
        assertThat(HostPort.parse(address).isLoopback()).isFalse();
    }

    private static List<String> with(String... arguments) {
        List<String> all = new ArrayList<>();
        for (String good : GOOD) {
            String name = good.substring(0, good.indexOf('='));
            boolean replaced = List.of(arguments).stream().anyMatch(a -> a.startsWith(name + "="));
            if (!replaced) {
                all.add(good);
            }
        }
        all.addAll(List.of(arguments));
        return all;
    }

    private static KvConfigException refusal(List<String> arguments) {
        return catchThrowableOfType(KvConfigException.class, () -> KvConfigReader.read(arguments));
    }
}

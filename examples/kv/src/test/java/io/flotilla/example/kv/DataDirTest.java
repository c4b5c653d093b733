package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mistaken directory is not taken for a new node. */
@Tag("slow")
class DataDirTest extends NodesTestBase {
    private static final String NODE = "host.id = n1\nmembers = n1=127.0.0.1:7001\n";
    private static final String LOGGER = "io.flotilla.example.kv.config";

    @ParameterizedTest
    @ValueSource(strings = {"   # the fast disk", "\t#fast", "# fast", "  ! fast", " ; fast", " // fast"})
    void commentIsRefusedUnlessANodeLivesThere(String comment) throws Exception {
        Path named = directory.resolve("data" + comment);
        Files.createDirectories(named);
        assertThatThrownBy(() -> read("data.dir = " + named, Map.of()))
                .hasMessageContainingAll("data.dir", named.toString(), "a line of its own");

        Files.createDirectory(named.resolve("raft"));
        assertThat(read("data.dir = " + named, Map.of()).dataDir()).isEqualTo(named);
    }

    @ParameterizedTest
    @ValueSource(strings = {"zone = a", "threads = 2", "auth.token = secret-0123456789", "auth.file = pom.xml"})
    void commentAfterAnyOtherSettingIsNamed(String setting) {
        assertThatThrownBy(() -> read("data.dir = " + directory + "\n" + setting + " # why", Map.of()))
                .hasMessageContaining(setting.split(" ", 2)[0] + " has a comment")
                .hasMessageNotContaining("secret-0123456789");
    }

    @ParameterizedTest
    @ValueSource(strings = {"~/kv", "~", "~alice/kv", "$HOME/kv"})
    void unexpandedNameIsRefusedWhereverItIsGiven(String name) {
        String[] error = {"data.dir \"" + name + "\"", "give the absolute path"};

        assertThatThrownBy(() -> read("data.dir = " + name, Map.of())).hasMessageContainingAll(error);
        assertThatThrownBy(() -> read("", Map.of("FLOTILLA_DATA_DIR", name))).hasMessageContainingAll(error);
        assertThat(nodes.fails(
                        2, 1, "restore", "b", "--data.dir=" + name, "--host.id=n1", nodes.members(1), "--deployment=d"))
                .contains(error);
    }

    @Test
    void noNodeIsCreatedWhileTheOverriddenDirectoryExists() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Path image = Files.createDirectory(directory.resolve("image"));

        assertThatThrownBy(() -> read("data.dir = " + volume, Map.of("FLOTILLA_DATA_DIR", image.toString())))
                .isInstanceOf(KvConfigException.class)
                .hasMessageContainingAll("data.dir = " + volume, "FLOTILLA_DATA_DIR=" + image, "No node is created");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherOverridesWinWithAWarning(boolean hasNodeAndVolume) throws Exception {
        Path volume = directory.resolve("volume");
        Path image = directory.resolve("image");
        if (hasNodeAndVolume) {
            Files.createDirectory(volume);
            Files.createDirectories(image.resolve("raft"));
        }
        try (LogLines log = new LogLines(LOGGER)) {
            KvConfig config = read("data.dir = " + volume, Map.of("FLOTILLA_DATA_DIR", image.toString()));

            assertThat(config.dataDir()).isEqualTo(image);
            assertThat(log.text()).contains("FLOTILLA_DATA_DIR=" + image + " overrides data.dir = " + volume);
        }
    }

    @Test
    void anotherNameOfTheSameDirectoryIsNoOverride() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), volume);
        try (LogLines log = new LogLines(LOGGER)) {
            KvConfig config = read("data.dir = " + volume, Map.of("FLOTILLA_DATA_DIR", link.toString()));

            assertThat(config.dataDir()).isEqualTo(link);
            assertThat(log.text()).isEmpty();
        }
    }

    private KvConfig read(String lines, Map<String, String> environment) throws IOException, KvConfigException {
        Path file = Files.writeString(directory.resolve("settings.properties"), NODE + lines);
        return KvConfigReader.read(List.of(file.toString()), environment);
    }
}

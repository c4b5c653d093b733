package io.flotilla.example.ondisk.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlagsTest {
    private static final Map<String, String> DEFAULTS = Map.of("node", "", "dir", "./data");

    @ParameterizedTest
    @CsvSource({"-node 7", "--node 7", "-node=7", "--node=7", "-node 6 -node 7"})
    void goStyleFlagsAreAccepted(String line) {
        Flags flags = Flags.parse(List.of(line.split(" ")), DEFAULTS);

        assertThat(flags.number("node", 1, 9)).isEqualTo(7);
        assertThat(flags.text("dir")).isEqualTo("./data");
    }

    @Test
    void aValueMayHoldAnything() {
        assertThat(Flags.parse(List.of("-node=1", "-dir", "-a=b"), DEFAULTS).text("dir"))
                .isEqualTo("-a=b");
        assertThat(Flags.parse(List.of("-node=1", "-dir=a=b"), DEFAULTS).text("dir"))
                .isEqualTo("a=b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            -dir x           | -node must be given
            -node            | Missing required parameter for option '--node'
            -node=           | -node must be given
            -nodes 1         | Unknown options: '-nodes'
            node 1           | Unmatched arguments from index 0: 'node'
            -node 1 2        | Unmatched argument at index 2: '2'
            -node 1 -dir $D  | -dir: variables are not expanded
            -node 0          | -node must be a number within 1..9, not "0"
            -node 10         | -node must be a number
            -node x          | -node must be a number
            -node 4294967297 | -node must be a number""")
    void invalidFlagIsExplained(String line, String words) {
        assertThatThrownBy(() -> Flags.parse(List.of(line.split(" ")), DEFAULTS).number("node", 1, 9))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(words);
    }
}

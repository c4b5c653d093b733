package io.flotilla.example.chaos.operator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class BackupChainTest {
    @Test
    void holeAndMissingAcknowledgedLinkAreFound() {
        assertThat(BackupChain.findHole(BitSet.valueOf(new long[] {0b0111}), 3)).isEmpty();
        assertThat(BackupChain.findHole(BitSet.valueOf(new long[] {0b1011}), 2))
                .contains("a backup has chain-3 without chain-2");
        assertThat(BackupChain.findHole(BitSet.valueOf(new long[] {0b0011}), 3))
                .contains("a backup lacks chain-2, which was acknowledged before it began");
    }
}

package io.flotilla.host.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RegistryStateTest {
    private static final List<RegistryRecord> RECORDS = LongStream.rangeClosed(1, 1_000)
            .mapToObj(id ->
                    new RegistryRecord(id, 7 * id, id % 400 == 0 ? GroupState.ACTIVE : GroupState.DESTROYED, null))
            .toList();

    private final RegistryState state = new RegistryState();

    @BeforeEach
    void addRecords() {
        apply(RegistryState.ADD_EXISTING, RECORDS.reversed());
    }

    @Test
    void pageHasDestroyedGroupsOnlyIfItsLimitAsksForThem() {
        assertThat(page(399, 3)).isEqualTo(RECORDS.subList(398, 401));
        assertThat(page(1, Integer.MAX_VALUE)).containsExactly(RECORDS.get(399), RECORDS.get(799));
        assertThat(state.groups).containsOnlyKeys(400L, 800L);
    }

    @Test
    void destroyedIdStaysClosedAndACopyStaysUnchanged() {
        RegistryState copy = state.copy();

        apply(RegistryState.ADD_EXISTING, List.of(new RegistryRecord(5, 1, GroupState.ACTIVE, null)));
        apply(RegistryState.ADVANCE, List.of(state.get(400).withState(GroupState.DESTROYED)));

        assertThat(state.get(5)).isEqualTo(RECORDS.get(4));
        assertThat(state.get(400).state()).isEqualTo(GroupState.DESTROYED);
        assertThat(copy.get(400).state()).isEqualTo(GroupState.ACTIVE);
    }

    /** Replicas of different releases compare these bytes. */
    @Test
    void snapshotHasAllRecordsInTheOrderOfTheirIds() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state.write(new DataOutputStream(out));

        assertThat(out.toByteArray()).endsWith(RegistryRecord.encode(RECORDS));
        RegistryState read =
                RegistryState.read(new DataInputStream(new ByteArrayInputStream(out.toByteArray())), false);
        assertThat(read.records(1, 2_000)).isEqualTo(RECORDS);
        assertThat(read.groups).containsOnlyKeys(400L, 800L);
    }

    private void apply(byte operation, List<RegistryRecord> records) {
        state.apply(ByteBuffer.wrap(RegistryState.command(operation, 0, RegistryRecord.encode(records))), 1, 1);
    }

    private List<RegistryRecord> page(long firstGroup, int limit) {
        return RegistryRecord.decode(ByteBuffer.wrap(state.page(firstGroup, limit)));
    }
}

package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.GroupUid;
import io.flotilla.codec.HostRequest.SnapshotChunk;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RequestCodec;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.RecordingListener;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a host's responses to requests for snapshot chunks. The test acts as the requesting host. */
class SnapshotChunkTest {
    private static final long UID =
            GroupUid.of("sim", 1, GroupConfig.founding(1, 1, Fleet.MEMBERS).foundingMembership());

    private final CatchUpScenario late = new CatchUpScenario(StateMachineKind.IN_MEMORY, 100).started();
    private final RecordingListener ears = new RecordingListener("sim", "h4");
    private final Transport fourth = late.stage.impersonate("h4");
    private long index;
    private long checksum;
    private long length;

    private HostResponse ask(long source, long index, long checksum, long offset) throws Exception {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(new SnapshotChunk(77, 1, UID, 1_000, source, index, checksum, offset));
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        int before = ears.frames().size();
        assertThat(fourth.send("h1", parts)).isTrue();
        List<HostResponse> answers = new ArrayList<>();
        assertThat(late.stage.runUntil(() -> answers(before, answers), 5_000)).isTrue();
        return answers.get(0);
    }

    private boolean answers(int from, List<HostResponse> answers) {
        for (RecordingListener.Received received :
                ears.frames().subList(from, ears.frames().size())) {
            byte[] frame = received.frame();
            try {
                if (frame[io.flotilla.codec.FrameCodec.TYPE_OFFSET] == FrameType.RESPONSE.code()) {
                    RequestCodec.decodeResponses(new ByteView(frame), 0, frame.length, answers::add);
                }
            } catch (io.flotilla.spi.BadFrameException e) {
                throw new AssertionError(e);
            }
        }
        return !answers.isEmpty();
    }

    @Test
    void onlyMembersCanFetchChunks() throws Exception {
        fourth.start(ears);
        late.stage.runFor(500);
        late.sim.await(late.host(1).snapshot(1, Fleet.LONG));
        String name = late.stage.snapshots("h1").names().get(0);
        try (var file = late.stage.snapshots("h1").file(name)) {
            SnapshotReader reader = new SnapshotReader(file);
            reader.verify();
            index = reader.header().index();
            checksum = reader.checksum();
            length = file.length();
        }
        assertRefused(ask(1, index, checksum, 0), "is not currently offering this snapshot");
        var unused = late.host(1).addMember(1, "h4", "h4:1", Fleet.LONG);
        late.await(() -> late.info(1).membership().learners().containsKey(4L));
        assertThat(ask(1, index, checksum, 0))
                .isInstanceOfSatisfying(
                        HostResponse.SnapshotChunkOk.class,
                        part -> assertThat(part.bytes()).hasSize((int) length));
        assertThat(ask(1, index, checksum, length - 1))
                .isInstanceOfSatisfying(
                        HostResponse.SnapshotChunkOk.class,
                        part -> assertThat(part.bytes()).hasSize(1));
        assertRefused(ask(2, index, checksum + 1, 0), "is not currently offering this snapshot");
        assertRefused(ask(1, index + 1, checksum, 0), "is not currently offering this snapshot");
        assertRefused(ask(1, index, checksum, -1), "is not currently offering this snapshot");
        assertRefused(ask(1, index, checksum, Long.MAX_VALUE), "has rechecked its snapshot file");
        assertThat(SnapshotProblems.of(late.host(1))).isEmpty();
    }

    private static void assertRefused(HostResponse answer, String words) {
        assertThat(answer)
                .isInstanceOfSatisfying(
                        HostResponse.Failed.class,
                        failed -> assertThat(failed.message()).contains(words));
    }
}

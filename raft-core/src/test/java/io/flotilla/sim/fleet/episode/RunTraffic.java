package io.flotilla.sim.fleet.episode;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.HostResponse.ProposeOk;
import io.flotilla.codec.RequestCodec;
import io.flotilla.codec.RunCodec;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.sim.run.FaultyTransport;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientAcceptor;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.testkit.TestFrames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** A host's transport that counts what happens to runs, and can plant a mistake in their messages. */
final class RunTraffic extends FaultyTransport {
    enum Mistake {
        NONE,
        /** The repetition of a run's last command leaves its session. */
        LAST_COMMAND_RUNS_TWICE,
        /** Two commands of a run that are answered one by one get each other's results. */
        SPLIT_SWAPS_RESULTS
    }

    private final Transport transport;
    private final Mistake mistake;
    private final Map<String, Integer> reached;
    private final Set<ByteBuffer> lastCommands = new TreeSet<>();
    private final FrameWriter writer = new FrameWriter();

    RunTraffic(Transport transport, Mistake mistake, Map<String, Integer> reached) {
        super(transport);
        this.mistake = mistake;
        this.transport = transport;
        this.reached = reached;
    }

    @Override
    public boolean acceptClients(ClientAcceptor acceptor) {
        return transport.acceptClients(acceptor);
    }

    @Override
    public boolean send(String hostId, FrameParts frame) {
        ByteView bytes = new ByteView(TestFrames.bytes(frame));
        FrameType type = FrameCodec.type(bytes, 0);
        if (type != FrameType.REQUEST && type != FrameType.RESPONSE) {
            return super.send(hostId, frame);
        }
        writer.begin(type);
        try {
            if (type == FrameType.REQUEST) {
                RequestCodec.decodeRequests(bytes, 0, bytes.capacity(), request -> writer.add(inspect(request)));
            } else {
                List<HostResponse> responses = new ArrayList<>();
                RequestCodec.decodeResponses(bytes, 0, bytes.capacity(), responses::add);
                inspect(responses);
                responses.forEach(writer::add);
            }
        } catch (BadFrameException e) {
            throw new AssertionError(e);
        }
        FrameParts changed = new FrameParts();
        writer.finish(changed);
        return super.send(hostId, mistake == Mistake.NONE ? frame : changed);
    }

    private HostRequest inspect(HostRequest request) {
        if (request instanceof HostRequest.ProposeRun run) {
            count("run");
            int count = run.commands().count();
            lastCommands.add(
                    ByteBuffer.wrap(run.commands().entries(count - 1, count).getFirst()));
        } else if (request instanceof HostRequest.Propose one && lastCommands.remove(ByteBuffer.wrap(one.payload()))) {
            count("repetition");
            if (mistake == Mistake.LAST_COMMAND_RUNS_TWICE) {
                byte[] command = Arrays.copyOfRange(one.payload(), SessionEntry.HEADER_LENGTH, one.payload().length);
                return new HostRequest.Propose(
                        one.requestId(), one.groupId(), one.groupUid(), one.timeoutMs(), command, EntryKind.COMMAND);
            }
        }
        return request;
    }

    private void inspect(List<HostResponse> responses) {
        for (int i = 0; i < responses.size(); i++) {
            HostResponse response = responses.get(i);
            if (RunCodec.position(response.requestId()) >= 0) {
                count(response.getClass().getSimpleName());
            }
            if (mistake == Mistake.SPLIT_SWAPS_RESULTS
                    && i > 0
                    && responses.get(i - 1) instanceof ProposeOk before
                    && response instanceof ProposeOk ok
                    && RunCodec.runId(before.requestId()) == RunCodec.runId(ok.requestId())) {
                // The indexes stay, because the caller would notice those.
                responses.set(
                        i - 1, new ProposeOk(before.requestId(), before.index(), ok.term(), ok.value(), ok.data()));
                responses.set(i, new ProposeOk(ok.requestId(), ok.index(), ok.term(), before.value(), before.data()));
            }
        }
    }

    private void count(String event) {
        reached.merge(event, 1, Integer::sum);
    }
}

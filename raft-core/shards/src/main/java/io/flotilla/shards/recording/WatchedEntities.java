package io.flotilla.shards.recording;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.Event;
import io.flotilla.shards.partition.MustWait;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports the bugs of entities in the calls that no client sees: messages, returned messages and timers. Replicas need
 * no comparison, because only a leader runs entities.
 *
 * @param onBug gets a description, and the exception
 */
public record WatchedEntities(LeaderMachine machine, BiConsumer<String, Throwable> onBug, Runnable onTimer)
        implements LeaderMachine {
    @FunctionalInterface
    private interface Call {
        void run() throws Exception;
    }

    @Override
    public byte[] canonicalForm(byte[] command) {
        return machine.canonicalForm(command);
    }

    @Override
    public byte[] call(byte[] command, Recorder partition) throws Exception {
        return machine.call(command, partition);
    }

    @Override
    public void receive(byte[] message, Recorder partition) throws Exception {
        watch("a message", partition, () -> machine.receive(message, partition));
    }

    @Override
    public void fire(byte[] message, Recorder partition) throws Exception {
        watch("a timer", partition, () -> machine.fire(message, partition));
        onTimer.run();
    }

    @Override
    public void takeBack(byte[] message, byte[] receiver, FlotillaException.Rejected reason, Recorder partition)
            throws Exception {
        watch("a returned message", partition, () -> machine.takeBack(message, receiver, reason, partition));
    }

    @Override
    public byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception {
        return machine.lookup(query, partition);
    }

    @Override
    public boolean skips(byte[] query, byte[] key) {
        return machine.skips(query, key);
    }

    @Override
    public boolean takesBack(byte[] sender, byte[] receiver, byte[] message) {
        return machine.takesBack(sender, receiver, message);
    }

    @Override
    public BuildNames names() {
        return machine.names();
    }

    @Override
    public String obstacleOf(Event event, Predicate<Set<String>> mustWait) {
        return machine.obstacleOf(event, mustWait);
    }

    @Override
    public LeaderMachine unwrapped() {
        return machine.unwrapped();
    }

    private void watch(String what, Recorder partition, Call call) throws Exception {
        try {
            call.run();
        } catch (FlotillaException.Rejected | FlotillaException.Unsupported | MustWait e) {
            throw e; // an Unsupported must end with the deploy, or its message stays undelivered
        } catch (Exception | Error e) {
            onBug.accept(what + " of key \"" + new String(partition.key(), UTF_8) + "\" threw " + e, e);
            throw e;
        }
    }
}

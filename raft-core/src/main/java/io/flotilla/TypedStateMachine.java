package io.flotilla;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachine;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link StateMachine} for the commands and queries of a {@link GroupClient}. The threading and
 * determinism rules of that interface apply.
 *
 * <p>If the codec fails on a command or its result, the replica is quarantined. Skipping the command would let replicas
 * with different codec versions diverge, so call {@link Groups#requireVersion} before proposing a new kind of command.
 * If the codec fails on a query, only that read fails.
 */
public abstract class TypedStateMachine<C, Q, R> implements StateMachine {
    private final GroupCodec<C, Q, R> codec;
    private @Nullable Command applying;

    protected TypedStateMachine(GroupCodec<C, Q, R> codec) {
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /**
     * Applies the committed command at log position {@code index}. To reject a command, return a result that says so:
     * an exception quarantines the replica.
     */
    protected abstract R apply(C command, long index) throws Exception;

    /**
     * Returns the log entry that {@link #apply} is applying, for its {@linkplain Command#term term} and
     * {@linkplain Command#timeMs time}.
     *
     * @throws IllegalStateException outside {@code apply}
     */
    protected Command appliedEntry() {
        Command entry = applying;
        if (entry == null) {
            throw new IllegalStateException("no command is being applied; call appliedEntry only from apply");
        }
        return entry;
    }

    /** Answers a query without changing the state. The result is encoded before the next command is applied. */
    protected abstract R query(Q query) throws Exception;

    /**
     * Hashes the state for {@link Groups#checkConsistency}. Called between two commands, and delays the second; for a
     * large state, override {@link #hashStateInBackground} instead.
     *
     * <p>There is no default hash, because the snapshots of equal states can differ, for example in the order of a hash
     * map.
     *
     * @return 1 to 64 bytes that depend only on the replicated state
     * @throws Exception to have this replica listed in {@link ConsistencyReport#failures}, as the default
     *     implementation does; the replica keeps running
     */
    protected byte[] hashStateNow() throws Exception {
        throw new UnsupportedOperationException(getClass().getName()
                + " does not support consistency checks; override hashStateNow or hashStateInBackground");
    }

    /**
     * Captures the state for {@link Groups#checkConsistency}. Called between two commands. The result is computed on
     * another thread while later commands are applied, so it must hold a copy or an immutable view.
     *
     * @return null, the default, to use {@link #hashStateNow}
     * @throws Exception as for {@link #hashStateNow}
     */
    protected @Nullable StateHash hashStateInBackground() throws Exception {
        return null;
    }

    @Override
    public final Result update(Command command) throws Exception {
        applying = command;
        try {
            R result = apply(codec.commands().decode(command.copyBytes()), command.index());
            return Result.of(codec.results().encode(result));
        } finally {
            applying = null;
        }
    }

    @Override
    public final Object lookup(Object query) throws Exception {
        if (StateHash.QUERY.equals(query)) {
            StateHash view = hashStateInBackground();
            return view != null ? view : hashStateNow();
        }
        if (!(query instanceof byte[] bytes)) {
            throw new IllegalArgumentException(
                    "the query is a " + query.getClass().getName() + ", not a byte[]; read through a GroupClient");
        }
        return codec.results().encode(query(codec.queries().decode(bytes)));
    }
}

package io.flotilla.sim.check;

import io.flotilla.codec.MessageScan;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import io.flotilla.spi.RecoveredLog;

/**
 * Checks an invariant. It implements the nested interfaces for the events that it needs, and calls {@link
 * World#violated} on a failure.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public interface Checker {
    /** A message leaves its host. */
    interface OnSend extends Checker {
        void onSend(World world, GroupFacts group, ReplicaFacts replica, MessageScan message);
    }

    /** A replica's term and vote became durable. The facts still hold the previous values. */
    interface OnHardState extends Checker {
        void onHardState(World world, GroupFacts group, ReplicaFacts replica, long term, long vote);
    }

    /** A block is about to become part of a durable log. */
    interface BeforeAppend extends Checker {
        void beforeAppend(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block);
    }

    /** A block became part of a durable log. */
    interface AfterAppend extends Checker {
        void afterAppend(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block);
    }

    /** A durable log is about to be reset, to restart after a committed entry. */
    interface OnBegin extends Checker {
        void onBegin(World world, GroupFacts group, ReplicaFacts replica, LogStart start);
    }

    /** All blocks of one write became part of a durable log, together. */
    interface AfterWrite extends Checker {
        void afterWrite(World world, GroupFacts group, ReplicaFacts replica);
    }

    /** A host forwards a proposal to another, for a caller. */
    interface OnForward extends Checker {
        /** @param command hash of the command */
        void onForward(World world, SimHost host, GroupFacts group, long command);
    }

    /** A replica sent its first message as the leader of a term. */
    interface OnLeader extends Checker {
        void onLeader(World world, GroupFacts group, ReplicaFacts replica, long term);
    }

    /** New entries are known to be committed. {@code source} has them; the oracle does not yet. */
    interface OnCommit extends Checker {
        /** @param term the term in which they are reported as committed */
        void onCommit(World world, GroupFacts group, ReplicaFacts reporter, long index, long term, Chain source);
    }

    /** A state machine applied a command. */
    interface OnApply extends Checker {
        /**
         * @param command hash of the command
         * @param state hash of the state after it; 0 if the state machine provides none
         * @param answer hash of its answer
         */
        void onApply(
                World world, GroupFacts group, ReplicaFacts replica, long index, long command, long state, long answer);
    }

    /** A state machine serves a linearizable read. */
    interface OnLookup extends Checker {
        void onLookup(World world, GroupFacts group, ReplicaFacts replica, long readBeganNs);
    }

    /** A log store was opened. */
    interface OnOpen extends Checker {
        void onOpen(World world, GroupFacts group, ReplicaFacts replica, RecoveredLog recovered);
    }

    /** A batch became durable on a host, which is the occasion to check the host's status. */
    interface OnLook extends Checker {
        void onLook(World world, SimHost host, GroupFacts group, ReplicaFacts replica);
    }

    /** A client invokes an operation. */
    interface OnCall extends Checker {
        void onCall(World world, GroupFacts group, Operation operation);
    }

    /** An operation has completed, or its host has died. */
    interface OnAnswer extends Checker {
        void onAnswer(World world, GroupFacts group, Operation operation);
    }
}

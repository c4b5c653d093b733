package io.flotilla.entities;

import io.flotilla.FlotillaException;
import org.jspecify.annotations.Nullable;

/**
 * One kind of thing in a sharded service, such as an account. Each id of the kind has its own state, and its calls run
 * one at a time.
 *
 * <pre>
 * &#64;Kind("account")
 * final class Account extends Entity&lt;Account.State&gt; {
 *     record State(long balance) {}
 *     record Deposit(long amount) implements Command&lt;State&gt; {}
 *
 *     State on(Deposit deposit, Context&lt;State&gt; account) {
 *         return account.set(new State(account.state().balance() + deposit.amount()));
 *     }
 * }
 * </pre>
 *
 * <p>Each method with the name {@code on} is a handler, whatever its visibility:
 *
 * <ul>
 *   <li>{@code R on(C command, Context<S> context)} for a {@link Command}
 *   <li>{@code R on(Q query, View<S> view)} for a {@link Query}
 *   <li>{@code void on(M message, Context<S> context)} for a {@link Message}
 *   <li>{@code void on(Returned<M> returned, Context<S> context)} for a message that its receiver has rejected
 * </ul>
 *
 * <p>Java allows only one {@code on} for {@link Returned}. So a method with another name counts too, for a returned
 * record that has no {@code on}.
 *
 * <p>Only the leader of the id's group runs a command, a message or a timer, and the log carries its effects. So a
 * handler may use clocks, random numbers and settings, and a deploy may change it. <b>It can run more than once for a
 * call, and only one run takes effect.</b> So it must change nothing but its context. It should not block: its id
 * waits meanwhile, and that id's calls fail after 10 s. One instance serves all ids, on several threads at once.
 *
 * <p>A handler that throws changes nothing. {@link FlotillaException.Rejected} is a final result. Any other exception
 * fails only that call: a command with {@link FlotillaException.CallFailed}, and a query with {@code LookupFailed}. A
 * message or a timer is then retried, with a growing pause.
 *
 * <p>Under overload, a command with too little time left fails with the outcome {@code NOT_APPLIED} before it starts.
 * If a caller times out, its handler's work is kept for up to 3 s, and an equal command of that client can take it.
 * With a request id, only a repetition can: for a minute, unless another call of the id runs.
 *
 * @param <S> the record of the state. Each change logs all of it, so keep a collection that grows in {@link Rows}
 */
public abstract class Entity<S extends Record> {
    protected Entity() {}

    /**
     * Returns the state of an id that has none. Null, the default, stands for the record whose components are all zero,
     * false, empty or null. A stored state that lacks a field, because an earlier build has written it, takes the value
     * from here too, but a nested record reads the default. This method may throw {@link FlotillaException.Rejected};
     * such a field then has its default.
     */
    protected @Nullable S initialState() {
        return null;
    }
}

package io.flotilla.entities;

import io.flotilla.shards.SortKey;
import java.time.Duration;
import java.time.Instant;

/**
 * One id, as a command, a message or a timer sees it. Reads see the call's own changes. All changes of a call take
 * effect together, or not at all.
 *
 * <p>A call's changes and its answer may have 512 KiB together, a message or an event 256 KiB, and its reads 16 MiB. A
 * method throws {@link IllegalArgumentException} beyond a limit, which fails a command with {@code InvalidRequest}.
 */
public interface Context<S extends Record> extends View<S> {
    /** Returns the leader's wall clock at the start of this call, in whole milliseconds. It can go back. */
    Instant now();

    /** Replaces the state, and returns its argument. */
    S set(S state);

    /**
     * Deletes the state, and all rows, timers and index terms. Request ids, and pending messages and events, stay. The
     * call fails if the id has more than about 200,000 rows, or 70,000 timers and index terms; remove those over
     * several calls first.
     */
    void delete();

    /**
     * Adds or replaces a row. Stored rows can have fields that this build does not know. The row keeps those of the row
     * from which this very instance was read, among the same rows. Otherwise it keeps those of its key, if this call
     * has read the key and has not removed it. So {@link #remove} a row before you give its key to something else.
     */
    <T extends Record> void put(Rows<T> rows, String key, T value);

    /** Removes a row, if it exists. */
    void remove(Rows<?> rows, String key);

    /**
     * Sends a message to an id, which may be this one. It applies exactly once, after this call, and after this id's
     * earlier messages to that one. If the receiver rejects it, it comes back as {@link Returned}.
     *
     * @param kind an entity of this service that has a handler for the message
     */
    void send(Class<? extends Entity<?>> kind, String id, Message message);

    /** As {@link #send(Class, String, Message)}. The command's answer is dropped. */
    void send(Class<? extends Entity<?>> kind, String id, Command<?> command);

    /**
     * Gives a message to this id's handler after a delay, once. It can be late, but is never early. It replaces a
     * pending timer with the same record. If the handler rejects the message, it is dropped.
     *
     * @param message a record without fields
     * @param delay zero to 100 years
     * @throws IllegalArgumentException if the record has fields; give such a timer a name
     */
    default void setTimer(Message message, Duration delay) {
        if (message instanceof Record && message.getClass().getRecordComponents().length > 0) {
            throw new IllegalArgumentException("the timer " + message.getClass().getSimpleName()
                    + " has fields but no name, so it would replace a pending one with other values; call"
                    + " setTimer(name, message, delay), with the name \"\" if the id needs only one such timer");
        }
        setTimer("", message, delay);
    }

    /**
     * As {@link #setTimer(Message, Duration)}, for any record. It replaces a pending timer with the same record and
     * name, whatever its fields.
     *
     * @param message at most 255 bytes as JSON
     * @param name with the record's name and a slash, at most 255 bytes in UTF-8
     */
    void setTimer(String name, Message message, Duration delay);

    /**
     * Cancels the timer with this record, if there is one.
     *
     * @throws IllegalArgumentException if the record has fields, because such a timer has a name
     */
    default void cancelTimer(Class<? extends Message> type) {
        if (type.isRecord() && type.getRecordComponents().length > 0) {
            throw new IllegalArgumentException("the timer " + type.getSimpleName()
                    + " has fields, so only its name can cancel it; call cancelTimer(name, " + type.getSimpleName()
                    + ".class) with the name that setTimer was given");
        }
        cancelTimer("", type);
    }

    /** Cancels the timer with this name and this record, if there is one. */
    void cancelTimer(String name, Class<? extends Message> type);

    /**
     * Lets {@link EntityClient#search} find this id by an index term, until {@link #unindex}. It replaces the term's
     * sort key.
     *
     * @param term with the kind and a slash, at most 255 bytes in UTF-8
     */
    void index(String term, SortKey sortKey);

    /** As {@link #index(String, SortKey)}, by a date. */
    default void index(String term, Instant date) {
        index(term, SortKey.of(date));
    }

    /** As {@link #index(String, SortKey)}, before all ids that have a sort key. */
    void index(String term);

    /** Removes an index term of this id, if it has it. */
    void unindex(String term);

    /**
     * Stores an event until the service's sink has accepted it.
     *
     * @throws IllegalArgumentException unless its record is nested in the entity, or named by its {@link Emits}
     */
    void emit(Event event);
}

package io.flotilla.codec;

import io.flotilla.model.internal.Message;

/** Receives the messages of a frame, in order. */
@FunctionalInterface
public interface MessageSink {
    void onMessage(Message message);
}

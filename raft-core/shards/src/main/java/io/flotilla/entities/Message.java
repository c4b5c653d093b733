package io.flotilla.entities;

/** A record that only entities may send, as a message or a timer. A client's call with one is refused. */
public interface Message {}

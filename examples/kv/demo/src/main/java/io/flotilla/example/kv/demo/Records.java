package io.flotilla.example.kv.demo;

/** The records to write, each with a distinct key. Thread safe; a record number always gives the same bytes. */
interface Records {
    int count();

    /** Describes the records for the log. */
    String describe();

    /** Returns the key of a record within {@code [0, count)}. It needs no URL encoding. */
    String key(int number);

    byte[] value(int number);
}

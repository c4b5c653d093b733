/**
 * The key-value store over Thrift: framed transport, strict binary protocol. Any node serves any key, and they are the keys of the HTTP API.
 */
namespace java io.flotilla.example.kv.thrift
namespace py flotilla_kv

/** What a call that failed may have done. */
enum Outcome {
  /** Nothing, now or later: safe to send again. */
  NOT_APPLIED = 0,
  /** Nobody can know: a write may have been applied, or may still be. */
  UNKNOWN = 1,
  /** The write was applied, but its revision is lost. */
  APPLIED = 2,
}

/** Why a call failed, in words, and what it may have done. */
exception KeyValueException {
  1: Outcome outcome,
  2: string message,
  /** Set if a condition did not hold: the key's current revision, 0 if it is absent. */
  3: optional i64 revision,
  /** Whether the call had no effect, and may succeed later or on another node. */
  4: optional bool retryable,
  /** Whether a watch has failed because the history after its cursor is gone. Scan again. */
  5: optional bool historyGone,
  /** Set if operations of a batch have failed: the result or the failure of each. Others may have taken effect. */
  6: optional list<OpReply> replies,
}

/** What is stored under a key. */
struct Value {
  /** The bytes; not set if nothing is stored. */
  1: optional binary value,
  /** The revision of the last write, which only grows; 0 if nothing is stored. */
  2: i64 revision,
  /** The time until the key expires, if it has a TTL. */
  3: optional i64 ttlMs,
}

enum OpKind {
  PUT = 0,
  REMOVE = 1,
  GET = 2,
  /** A kind of its own, so that a node of release 0.3 refuses it instead of ignoring the TTL. */
  PUT_WITH_TTL = 3,
}

/** One operation of a batch. Only a put has a value. */
struct Op {
  1: OpKind kind,
  2: binary key,
  3: optional binary value,
  /** Only for PUT_WITH_TTL: 1 ms to 365 days. */
  4: optional i64 ttlMs,
}

/** What a get found, or the revision of a write (0 if it is no longer known), or within an exception why the operation failed. */
struct OpReply {
  1: optional binary value,
  2: i64 revision,
  3: optional KeyValueException failure,
  /** The time until the key expires, if it has a TTL. */
  4: optional i64 ttlMs,
}

struct Item {
  1: binary key,
  2: binary value,
  3: i64 revision,
  /** The time until the key expires, if it has a TTL. */
  4: optional i64 ttlMs,
}

struct Page {
  1: list<Item> items,
  /** The value of "after" for the next page; not set on the last page. */
  2: optional binary nextAfter,
  /** A watch from here gets every change after this page was read. Not set if watches are unavailable. */
  3: optional string cursor,
}

/** Holds if the key has this revision; 0 means absent. */
struct Comparison {
  1: binary key,
  2: i64 revision,
}

struct TxnReply {
  /** Whether all comparisons held. */
  1: bool succeeded,
  /** One for each operation of the branch that ran. */
  2: list<OpReply> results,
}

/** A change of a key. */
struct Event {
  1: binary key,
  /** Not set if the key was removed or has expired. */
  2: optional binary value,
  3: i64 revision,
}

/** Changes in order per group. A transaction is never split. */
struct Events {
  1: list<Event> events,
  /** Continues after these events, on any node. */
  2: string cursor,
}

/** Thrift addresses as host:port. A key belongs to group CRC32(key) modulo the number of groups. */
struct Leaders {
  /** For each group, its leader; empty if unknown. */
  1: list<string> byGroup,
  /** All nodes that are up. */
  2: list<string> nodes,
  /** Whether only the {tag} of a key is hashed, if it has one. */
  3: optional bool keyTags,
}

/**
 * Keys are UTF-8 text of 1 to 480 bytes, values any bytes up to 1,043,996. What is no call that can be understood is answered with a
 * TApplicationException, and has no effect.
 */
service KeyValue {
  /** Reads a key. With linearizable = false, the value may be stale, and the read needs no quorum. */
  Value get(1: binary key, 2: bool linearizable = true) throws (1: KeyValueException failure),

  /** Stores a value. Answers with its revision, once it is durable on a majority and applied. */
  i64 put(1: binary key, 2: binary value) throws (1: KeyValueException failure),

  /** Removes a key; nothing happens if there is none. */
  void remove(1: binary key) throws (1: KeyValueException failure),

  /** As put, if the key has this revision; 0 means absent. */
  i64 putIf(1: binary key, 2: binary value, 3: i64 ifRevision) throws (1: KeyValueException failure),

  /** As remove, if the key has this revision. Answers with the revision of the removal. */
  i64 removeIf(1: binary key, 2: i64 ifRevision) throws (1: KeyValueException failure),

  /** Runs up to 1,000 operations, atomically within each group but not across groups. If any fails, it throws, with all replies. */
  list<OpReply> batch(1: list<Op> ops) throws (1: KeyValueException failure),

  /** Lists keys in unsigned byte order. The limit is 1 to 1,000, or 0 for 100. Fails if any group is unavailable. */
  Page scan(1: binary prefix, 2: binary after, 3: i32 limit, 4: bool linearizable = true) throws (1: KeyValueException failure),

  /** As putIf, for a key that expires after 1 ms to 365 days. With ifRevision -1, the put is unconditional. */
  i64 putWithTtl(1: binary key, 2: binary value, 3: i64 ttlMs, 4: i64 ifRevision = -1) throws (1: KeyValueException failure),

  /** Runs thenOps if all comparisons hold, and otherwise elseOps, atomically. All keys must belong to one group. */
  TxnReply txn(1: list<Comparison> comparisons, 2: list<Op> thenOps, 3: list<Op> elseOps) throws (1: KeyValueException failure),

  /** Reads a key linearizably, once its revision differs from afterRevision or waitMs (up to 10 minutes) have passed. */
  Value awaitChange(1: binary key, 2: i64 afterRevision, 3: i32 waitMs) throws (1: KeyValueException failure),

  /** Returns the changes after a cursor, or none after waitMs. Without a cursor, it returns the current one at once. */
  Events watch(1: binary prefix, 2: string cursor, 3: i32 waitMs) throws (1: KeyValueException failure),

  /** Tells a client where to send each key. */
  Leaders leaders() throws (1: KeyValueException failure),

  /** From now on, calls on this connection run concurrently and are answered in any order. */
  void pipeline(),
}

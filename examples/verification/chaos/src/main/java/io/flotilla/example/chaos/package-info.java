/**
 * Fault injection against real key-value nodes. Each node is a JVM, each link has a proxy, and faults are drawn from a
 * seed. The client history must be linearizable and no acknowledged write may be lost. A failed run keeps its data,
 * logs and history.
 *
 * <pre>
 *   Chaos ─┬─ Deployment ─┬─ NodeProcess × nodes ── raft ──▶ Link (a proxy per direction) ──▶ another node
 *          │              └─ SmallDisk (the last node's file system)
 *          ├─ Workload ── Client × n ── HTTP ──▶ nodes        └─ Recorder ──▶ history file ──▶ LinearizabilityChecker
 *          ├─ coordination.* : transactions, TTLs, locks and watchers, with their own checks
 *          └─ Nemesis ── fault.* , one small class each
 * </pre>
 *
 * <p>With {@code --workload=service}, the {@code service} package supplies the cluster, the clients and the faults.
 */
@NullMarked
package io.flotilla.example.chaos;

import org.jspecify.annotations.NullMarked;

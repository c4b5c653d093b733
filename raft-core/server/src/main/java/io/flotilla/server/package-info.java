/**
 * API: runs and operates a service. {@link io.flotilla.server.ClusterServer} starts a server from {@link
 * io.flotilla.server.ServerSettings}, {@link io.flotilla.server.ClusterAdmin} operates the running cluster, and {@link
 * io.flotilla.server.StoppedServer} works on the directory of a stopped server.
 *
 * <p>The package is flat, because its internal classes use package-private members of its public ones. Its parts are:
 *
 * <ul>
 *   <li>the running server: {@code ClusterServer}, {@code ServerParts}, {@code ServerResolver},
 *       {@code ServerExtension}, {@code Extensions}, {@code Layers} and {@code ReservedGroups};
 *   <li>settings: {@code ServerSettings}, {@code SettingsFile}, {@code SettingValue}, {@code UnrenderedSetting},
 *       {@code ServerDirectory}, {@code DirectoryOwnership} and {@code ServerRecord};
 *   <li>identity: {@code ServerIdentity}, {@code PeerSearch}, {@code Hello}, {@code GroupConflicts} and
 *       {@code ClusterUpgrade};
 *   <li>membership: {@code Bootstrap}, {@code FirstGroups}, {@code Removals}, {@code ServerAgent} and
 *       {@code ServiceState};
 *   <li>administration: {@code ClusterAdmin}, {@code AdminCall}, {@code AdminCaller}, {@code AdminServer},
 *       {@code LargeAnswers}, {@code ReadyWaits} and {@code ProgressLines};
 *   <li>status: {@code ServerHealth}, {@code LocalReport}, {@code ClusterStatus}, {@code GroupStatus},
 *       {@code StatusCalls}, {@code StatusPoll}, {@code SharedPoll}, {@code StatusWarnings}, {@code StoppedGroups},
 *       {@code LostGroups}, {@code ClockWatch}, {@code ReplicaAudit}, {@code ServerMeters}, {@code Monitor} and
 *       {@code HttpEndpoint};
 *   <li>backup: {@code Backup}, {@code BackupWriter}, {@code BackupCuts}, {@code BackupHold} and {@code Exports};
 *   <li>recovery: {@code StoppedServer}, {@code Inspection}, {@code StoredCopy}, {@code RecoveryOptions},
 *       {@code RecoveryPlanner}, {@code RecoveryPlan}, {@code RecoveryChecks}, {@code GroupRecovery},
 *       {@code Histories}, {@code KeptSide}, {@code RunningServers}, {@code LocalRecovery} and {@code LocalRepairs};
 *   <li>utilities: {@code Await}, {@code Json} and {@code TextFile}.
 * </ul>
 */
@NullMarked
package io.flotilla.server;

import org.jspecify.annotations.NullMarked;

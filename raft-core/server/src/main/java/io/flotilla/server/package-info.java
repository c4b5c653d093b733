/**
 * Runs and operates a service. {@link io.flotilla.server.ClusterServer} starts a server from {@link
 * io.flotilla.server.ServerSettings}, {@link io.flotilla.server.ClusterAdmin} operates the running cluster, and {@link
 * io.flotilla.server.StoppedServer} works on the directory of a stopped server. All use only the library's public API.
 */
@NullMarked
package io.flotilla.server;

import org.jspecify.annotations.NullMarked;

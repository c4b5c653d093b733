/**
 * The workload {@code service}: document servers with mutual TLS, under the load of one {@code ClusterClient}. They are
 * operated only through the commands and exit codes of the tool {@code flotilla}, while servers are killed.
 */
@NullMarked
package io.flotilla.example.chaos.service;

import org.jspecify.annotations.NullMarked;

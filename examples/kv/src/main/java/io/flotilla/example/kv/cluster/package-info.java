/** The cluster as a whole: its configuration, status, metrics and backups. */
@NullMarked
package io.flotilla.example.kv.cluster;

import org.jspecify.annotations.NullMarked;

/** The commands of {@code flotilla-kv}, for a running cluster and for a stopped node. */
@NullMarked
package io.flotilla.example.kv.cli;

import org.jspecify.annotations.NullMarked;

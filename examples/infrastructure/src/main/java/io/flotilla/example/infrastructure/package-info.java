/** Slow links and disks on one machine, for the benchmark and for fault injection. */
@NullMarked
package io.flotilla.example.infrastructure;

import org.jspecify.annotations.NullMarked;

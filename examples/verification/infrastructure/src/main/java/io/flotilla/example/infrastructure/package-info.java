/** Child processes, and slow links and disks on one machine, for the demos, the benchmark and fault injection. */
@NullMarked
package io.flotilla.example.infrastructure;

import org.jspecify.annotations.NullMarked;

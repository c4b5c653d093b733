/** API: the simulated application: clients, workloads and state machines. */
@NullMarked
package io.flotilla.sim.work;

import org.jspecify.annotations.NullMarked;

package io.flotilla.sim;

/**
 * The summary of a run that passed.
 *
 * @param seed of the scenario
 * @param events frames delivered, timers fired, disk operations, client calls and responses
 * @param faults the faults injected
 * @param virtualNs the virtual time of the run
 * @param operations the successful client operations
 * @param judged false if the linearizability check was too expensive to finish
 * @param hash over all events and their order
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public record RunReport(
        long seed, long events, long faults, long virtualNs, long operations, boolean judged, long hash) {}

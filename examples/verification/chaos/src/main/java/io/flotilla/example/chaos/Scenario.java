package io.flotilla.example.chaos;

/** The parts of a run that depend on the service under test: its cluster, its faults, and further load and checks. */
interface Scenario extends AutoCloseable {
    TargetCluster cluster();

    /** Starts the further load and checks, and returns the nemesis. The cluster is ready; the workload starts next. */
    Nemesis<?> begin(Workload workload, Recorder recorder);

    /** Adds the results of the further checks. The faults are healed, and the workload has stopped. */
    void finish(Verdict verdict) throws InterruptedException;

    /** Stops the further load, but not the cluster. */
    @Override
    void close();
}

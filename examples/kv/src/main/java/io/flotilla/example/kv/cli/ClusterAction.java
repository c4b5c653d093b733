package io.flotilla.example.kv.cli;

import picocli.CommandLine.Mixin;

/** A command against a running cluster. */
abstract class ClusterAction extends Action {
    @Mixin
    Endpoints cluster = new Endpoints();
}

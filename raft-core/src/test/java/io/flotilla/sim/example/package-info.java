/**
 * How to simulate your own state machine: {@code Bank} is the state machine, {@code BankClients} creates commands and
 * checks reads, and {@code BankSimulationTest} runs both on seeds. Commands are numbered, so that each is unique.
 *
 * <p>A failing seed is reported with the violation, shrunk, and saved as a scenario file. The printed commands run the
 * same test again with that seed alone ({@code -Dsim.seed=N}) or with the small scenario ({@code -Dsim.scenario=FILE}).
 * Besides Flotilla such a test needs
 *
 * <pre>{@code
 * <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId>
 *   <version>0.14.0</version><type>test-jar</type><scope>test</scope></dependency>
 * <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId>
 *   <version>1.6.10</version><scope>test</scope></dependency>
 * }</pre>
 */
@NullMarked
package io.flotilla.sim.example;

import org.jspecify.annotations.NullMarked;

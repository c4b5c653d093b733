/**
 * How a user simulates a state machine of their own: {@code Bank} is the machine, {@code BankClients} makes commands and checks what reads answer, and
 * {@code BankSimulationTest} runs both on seeds. Each command has a number of its own, so that no two are alike.
 *
 * <p>The seed that fails is told with what was broken, is made small, and leaves a scenario file behind. The printed commands run the same test again with that
 * seed alone ({@code -Dsim.seed=N}) or with the small scenario ({@code -Dsim.scenario=FILE}). Besides Flotilla such a test needs
 *
 * <pre>{@code
 * <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><version>0.1.0-SNAPSHOT</version><type>test-jar</type><scope>test</scope></dependency>
 * <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>1.6.8</version><scope>test</scope></dependency>
 * }</pre>
 */
@NullMarked
package io.flotilla.sim.example;

import org.jspecify.annotations.NullMarked;

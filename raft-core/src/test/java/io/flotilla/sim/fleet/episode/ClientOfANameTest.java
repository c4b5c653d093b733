package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.GroupClient;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.fleet.names.Catalog;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A {@link GroupClient} with a name. The episode {@link Waiters} runs its commands and reads under faults. */
@Tag("long")
@Tag("virtual")
class ClientOfANameTest {
    @Test
    void preparedCommandIsAppliedOnceAndOnlyThroughItsOwnName() {
        try (Episode episode = new Episode(1, Invariant.CALLS_END, true)) {
            episode.machines = _ -> StateMachineFactory.concurrent((_, _) -> new VersionMachine(() -> {}, false));
            Episode.HOSTS.forEach(episode::open);
            episode.await(new Catalog(episode).found(Episode.HOSTS, 3));
            episode.await(NamedGroups.of(episode.host(1)).create("acme", Episode.TIMEOUT));
            episode.await(NamedGroups.of(episode.host(1)).create("other", Episode.TIMEOUT));
            var acme = GroupClient.of(episode.host(2), "acme", Waiters.CODEC);
            var other = GroupClient.of(episode.host(2), "other", Waiters.CODEC);
            var command = episode.await(acme.prepareExactlyOnce(1L, Episode.TIMEOUT));

            var misdirected = other.submit(command, Episode.TIMEOUT);
            episode.until(misdirected::isDone, "the call does not end");

            assertThat(misdirected.exceptionNow())
                    .isInstanceOfSatisfying(
                            FlotillaException.SessionExpired.class,
                            failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
            assertThat(episode.await(acme.read(-1L, Episode.TIMEOUT))).isZero();
            episode.await(acme.submit(command, Episode.TIMEOUT));
            assertThat(episode.await(acme.submit(command, Episode.TIMEOUT)).result())
                    .isEqualTo(1);
            assertThatThrownBy(acme::groupId).hasMessageContaining("NamedGroups.idOf");
        }
    }
}

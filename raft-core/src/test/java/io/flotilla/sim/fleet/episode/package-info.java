/**
 * Scripted situations that random operations would hardly ever reach. Each runs on fresh hosts, with the settings of a
 * seed. To add one, build it on {@code Episode}, give it a row in {@link io.flotilla.sim.fleet.episode.Episodes}, and
 * run it in {@code EpisodeTest}.
 */
@NullMarked
package io.flotilla.sim.fleet.episode;

import org.jspecify.annotations.NullMarked;

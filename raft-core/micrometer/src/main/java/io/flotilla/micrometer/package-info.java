/** API: publishes a host's metrics through Micrometer; see {@link io.flotilla.micrometer.FlotillaMetrics}. */
@NullMarked
package io.flotilla.micrometer;

import org.jspecify.annotations.NullMarked;

/** Tests of proposals, reads, sessions, subscriptions and host calls. */
@NullMarked
package io.flotilla.fleet.requests;

import org.jspecify.annotations.NullMarked;

/** A durable job queue with one group per tenant. */
@NullMarked
package io.flotilla.example.jobs;

import org.jspecify.annotations.NullMarked;

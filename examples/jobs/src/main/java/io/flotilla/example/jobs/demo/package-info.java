/** Runs the job queue on five processes under faults. */
@NullMarked
package io.flotilla.example.jobs.demo;

import org.jspecify.annotations.NullMarked;

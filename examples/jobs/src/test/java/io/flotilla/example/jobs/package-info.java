/** Tests of the job queue. */
@NullMarked
package io.flotilla.example.jobs;

import org.jspecify.annotations.NullMarked;

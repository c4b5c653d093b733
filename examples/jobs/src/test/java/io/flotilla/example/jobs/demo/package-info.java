/** Tests of the audit. */
@NullMarked
package io.flotilla.example.jobs.demo;

import org.jspecify.annotations.NullMarked;

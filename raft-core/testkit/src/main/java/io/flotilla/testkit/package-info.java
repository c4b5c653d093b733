/**
 * API: the test kit: contracts that every implementation of a pluggable interface must pass, and in-memory
 * implementations with fault injection. Published as a test-jar.
 */
@NullMarked
package io.flotilla.testkit;

import org.jspecify.annotations.NullMarked;

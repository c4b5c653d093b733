/** Tests that the chaos harness runs and detects violations. */
@NullMarked
package io.flotilla.example.chaos;

import org.jspecify.annotations.NullMarked;

/** The simulator test of the tutorial. */
@NullMarked
package io.flotilla.example.tutorial;

import org.jspecify.annotations.NullMarked;

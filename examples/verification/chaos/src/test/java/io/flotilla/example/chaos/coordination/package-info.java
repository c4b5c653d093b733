/** Tests of the coordination checks. */
@NullMarked
package io.flotilla.example.chaos.coordination;

import org.jspecify.annotations.NullMarked;

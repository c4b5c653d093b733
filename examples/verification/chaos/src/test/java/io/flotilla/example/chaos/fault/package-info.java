/** Tests of the checks that each fault applies to the nodes. */
@NullMarked
package io.flotilla.example.chaos.fault;

import org.jspecify.annotations.NullMarked;

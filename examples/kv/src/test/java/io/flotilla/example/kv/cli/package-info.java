/** Tests of the commands. */
@NullMarked
package io.flotilla.example.kv.cli;

import org.jspecify.annotations.NullMarked;

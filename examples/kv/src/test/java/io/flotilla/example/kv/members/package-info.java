/** Tests of the members package. */
@NullMarked
package io.flotilla.example.kv.members;

import org.jspecify.annotations.NullMarked;

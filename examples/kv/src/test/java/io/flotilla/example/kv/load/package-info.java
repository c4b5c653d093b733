/** Tests of a node with the documented heap under load. */
@NullMarked
package io.flotilla.example.kv.load;

import org.jspecify.annotations.NullMarked;

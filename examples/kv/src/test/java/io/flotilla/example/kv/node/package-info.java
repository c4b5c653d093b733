/** Tests of the parts of a node. */
@NullMarked
package io.flotilla.example.kv.node;

import org.jspecify.annotations.NullMarked;

/** Tests. */
@NullMarked
package io.flotilla.example.kv.rpc;

import org.jspecify.annotations.NullMarked;

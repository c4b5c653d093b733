/** Tests of the cluster package. */
@NullMarked
package io.flotilla.example.kv.cluster;

import org.jspecify.annotations.NullMarked;

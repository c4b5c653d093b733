/** Nodes on real TCP between network namespaces, with faults in the network. */
@NullMarked
package io.flotilla.example.kv.network;

import org.jspecify.annotations.NullMarked;

/** Bare hosts with LMDB and Netty, on real disks, sockets and threads. */
@NullMarked
package io.flotilla.integration.host;

import org.jspecify.annotations.NullMarked;

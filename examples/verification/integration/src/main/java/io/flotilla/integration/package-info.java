/** Tests of the library on real disks, sockets and threads. This module has no other code. */
@NullMarked
package io.flotilla.integration;

import org.jspecify.annotations.NullMarked;

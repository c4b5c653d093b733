/** Tests of creating, restoring and destroying groups, and of the identity of hosts. */
@NullMarked
package io.flotilla.fleet.bootstrap;

import org.jspecify.annotations.NullMarked;

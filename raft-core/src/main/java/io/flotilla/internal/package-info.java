/** Internal: the types of the hooks that a host gives to the server. */
@NullMarked
package io.flotilla.internal;

import org.jspecify.annotations.NullMarked;

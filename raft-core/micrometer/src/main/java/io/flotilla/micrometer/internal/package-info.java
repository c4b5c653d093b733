/** Internal: the registry that the server and the key-value store publish. */
@NullMarked
package io.flotilla.micrometer.internal;

import org.jspecify.annotations.NullMarked;

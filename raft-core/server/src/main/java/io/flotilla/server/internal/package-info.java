/** Internal: types that the server shares with Flotilla's other modules. */
@NullMarked
package io.flotilla.server.internal;

import org.jspecify.annotations.NullMarked;

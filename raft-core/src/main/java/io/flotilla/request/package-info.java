/**
 * Internal: client requests. Each is a single object that is also its future, completed once by the first of apply,
 * timeout, leadership loss or shutdown.
 */
@NullMarked
package io.flotilla.request;

import org.jspecify.annotations.NullMarked;

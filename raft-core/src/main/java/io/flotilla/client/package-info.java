/** API: client sessions, which apply each command at most once however often it is retried. */
@NullMarked
package io.flotilla.client;

import org.jspecify.annotations.NullMarked;

/** A service that gains a command while it runs, as the manual shows it. */
@NullMarked
package io.flotilla.integration.upgrade;

import org.jspecify.annotations.NullMarked;

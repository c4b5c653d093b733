/** Mistakes, failures and upgrades of the application, and the ways back from them. */
@NullMarked
package io.flotilla.fleet.failures;

import org.jspecify.annotations.NullMarked;

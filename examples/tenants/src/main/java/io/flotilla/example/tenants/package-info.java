/** A SQLite database for each tenant. */
@NullMarked
package io.flotilla.example.tenants;

import org.jspecify.annotations.NullMarked;

/** The program behind {@code examples/tenants.sh}. */
@NullMarked
package io.flotilla.example.tenants.demo;

import org.jspecify.annotations.NullMarked;

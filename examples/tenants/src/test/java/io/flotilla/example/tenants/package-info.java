/** Tests of the tenants' databases. */
@NullMarked
package io.flotilla.example.tenants;

import org.jspecify.annotations.NullMarked;

/** Tests of membership changes. */
@NullMarked
package io.flotilla.fleet.membership;

import org.jspecify.annotations.NullMarked;

/** The manual's blocks of code that no example has. */
@NullMarked
package io.flotilla.integration.manual;

import org.jspecify.annotations.NullMarked;

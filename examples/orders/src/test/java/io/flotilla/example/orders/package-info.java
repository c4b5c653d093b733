/** Tests of the orders service. */
@NullMarked
package io.flotilla.example.orders;

import org.jspecify.annotations.NullMarked;

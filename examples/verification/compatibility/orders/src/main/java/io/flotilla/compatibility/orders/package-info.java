/** The orders service of release 0.9, on a typed state machine. It opens the data of that release. */
@NullMarked
package io.flotilla.compatibility.orders;

import org.jspecify.annotations.NullMarked;

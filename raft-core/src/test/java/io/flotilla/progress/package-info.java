/**
 * Measures ordinary operations on finite links, disks and state machines against their physical limit, in virtual time.
 */
@NullMarked
package io.flotilla.progress;

import org.jspecify.annotations.NullMarked;

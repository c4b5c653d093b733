/** Internal: the training run of the AOT cache for entities. */
@NullMarked
package io.flotilla.entities.training;

import org.jspecify.annotations.NullMarked;

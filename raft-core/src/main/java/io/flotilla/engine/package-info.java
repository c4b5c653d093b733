/**
 * Internal: the execution engine. Start reading at {@link io.flotilla.engine.StepWorker}, which describes the path of a
 * proposal.
 */
@NullMarked
package io.flotilla.engine;

import org.jspecify.annotations.NullMarked;

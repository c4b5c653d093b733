/**
 * API: the engine's entry points. {@link io.flotilla.NodeHost} runs the replicas of one process, and
 * {@link io.flotilla.StoppedHost} does offline maintenance. The other types are their arguments, results and errors. To
 * read the implementation, start at {@code io.flotilla.engine.StepWorker}.
 */
@NullMarked
package io.flotilla;

import org.jspecify.annotations.NullMarked;

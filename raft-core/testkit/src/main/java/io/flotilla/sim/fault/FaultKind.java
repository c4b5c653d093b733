package io.flotilla.sim.fault;

import io.flotilla.sim.Shape;
import io.flotilla.sim.World;
import java.util.List;

/**
 * A kind of fault. A lasting fault schedules its own end, so removing it from a scenario removes that too. Stateless.
 */
public interface FaultKind {
    /** Its name in a scenario file: lower case, with dashes. */
    String name();

    /** Its parameters, in order. */
    List<Parameter> parameters();

    /** False if it can have no effect in that shape. It is then not drawn, and is ignored if a scenario has it. */
    default boolean isPossibleIn(Shape shape) {
        return true;
    }

    /**
     * Injects the fault. {@code numbers} are in the order of {@link #parameters}.
     *
     * @return false if it had no target, such as a running process; it is then not counted
     */
    boolean inject(World world, long[] numbers);
}

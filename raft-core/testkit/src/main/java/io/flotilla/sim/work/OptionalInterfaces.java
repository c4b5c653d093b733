package io.flotilla.sim.work;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives a {@link WatchedMachine} exactly the optional interfaces of the state machine that it wraps. */
record OptionalInterfaces(WatchedMachine watched, ManagedStateMachine machine) implements InvocationHandler {
    static Object of(WatchedMachine watched, ManagedStateMachine machine) {
        if (machine.leaderAware() == null && machine.timed() == null) {
            return watched;
        }
        List<Class<?>> types = new ArrayList<>(List.of(WatchedMachine.class.getInterfaces()));
        if (machine.leaderAware() != null) {
            types.add(LeaderAware.class);
        }
        if (machine.timed() != null) {
            types.add(TimedStateMachine.class);
        }
        return Proxy.newProxyInstance(
                WatchedMachine.class.getClassLoader(),
                types.toArray(Class<?>[]::new),
                new OptionalInterfaces(watched, machine));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        Class<?> type = method.getDeclaringClass();
        Object target = type == LeaderAware.class
                ? machine.leaderAware()
                : type == TimedStateMachine.class ? machine.timed() : watched;
        try {
            Object result = method.invoke(target, arguments);
            if (method.getName().equals("onTimer")) {
                watched.applied(((Command) arguments[0]).index(), 0, WatchedMachine.hashOf(0, null));
            }
            return result;
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}

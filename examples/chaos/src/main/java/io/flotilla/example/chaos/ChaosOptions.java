package io.flotilla.example.chaos;

import io.flotilla.example.chaos.operator.DuringOperation;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a run was asked to do.
 *
 * @param seconds how long faults happen
 * @param seed what fixes faults and requests
 * @param nodes how many nodes
 * @param replicas nodes per group; 0 for every node
 * @param operator whether an operator changes the cluster during the faults
 * @param operations the names of the operations that the operator chooses from
 * @param history where the history is written; null for the run's own directory, which stays if something is wrong
 * @param sabotage change one answer in the history behind the run's back, which it must notice
 * @param directory under which this run makes its directory
 */
record ChaosOptions(
        int seconds,
        long seed,
        int nodes,
        int replicas,
        boolean operator,
        List<String> operations,
        @Nullable Path history,
        boolean sabotage,
        Path directory) {
    static final String USAGE = """
        usage: examples/chaos.sh [--seconds=N] [--seed=N] [--nodes=N] [--replicas=N] [--workload=NAME] [--history=FILE]
                                 [--operations=A,B]

          --seconds=N      duration of fault injection    default: 120
          --seed=N         seed for faults and requests   default: 1
          --nodes=N        cluster size, 3 or 5           default: 3
          --replicas=N     nodes per group; adds moves    default: every node
          --workload=NAME  faults, or operator on 5 nodes default: faults
          --history=FILE   file for the client history    default: kept only on failure
          --operations=A,B the operator's tasks           default: all
        """;

    private static final int MOST_SECONDS = 86_400;

    /** Reads {@code --name=value}. @throws IllegalArgumentException in words */
    static ChaosOptions parse(List<String> arguments) {
        int seconds = 120;
        long seed = 1;
        int nodes = 0;
        int replicas = 0;
        boolean operator = false;
        List<String> operations = null;
        Path history = null;
        boolean sabotage = false;
        Path directory = Path.of("examples", "target", "chaos");
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            String name = equals < 0 ? argument : argument.substring(0, equals);
            String value = equals < 0 ? "" : argument.substring(equals + 1);
            switch (name) {
                case "--seconds" -> seconds = (int) number(name, value, 1, MOST_SECONDS);
                case "--seed" -> seed = number(name, value, 0, Long.MAX_VALUE);
                case "--nodes" -> nodes = nodes(value);
                case "--replicas" -> replicas = (int) number(name, value, 3, 3);
                case "--workload" -> operator = isOperator(value);
                case "--operations" -> operations = operations(value);
                case "--history" -> history = path(name, value);
                case "--sabotage" -> sabotage = true;
                case "--directory" -> directory = path(name, value);
                default -> throw new IllegalArgumentException("unknown option \"" + name + "\"\n" + USAGE);
            }
        }
        if (operator && nodes == 3) {
            throw new IllegalArgumentException("--workload=operator needs 5 nodes, not 3; omit --nodes");
        }
        if (operations != null && !operator) {
            throw new IllegalArgumentException("--operations needs --workload=operator");
        }
        return new ChaosOptions(
                seconds,
                seed,
                operator ? 5 : Math.max(3, nodes),
                operator ? 3 : replicas,
                operator,
                operations == null ? DuringOperation.names() : operations,
                history,
                sabotage,
                directory);
    }

    private static boolean isOperator(String workload) {
        if (!workload.equals("faults") && !workload.equals("operator")) {
            throw new IllegalArgumentException("--workload must be faults or operator, not \"" + workload + "\"");
        }
        return workload.equals("operator");
    }

    private static List<String> operations(String value) {
        List<String> names = List.of(value.split(",", -1));
        if (!DuringOperation.names().containsAll(names)) {
            throw new IllegalArgumentException(
                    "--operations must list some of " + DuringOperation.names() + ", not \"" + value + "\"");
        }
        return names;
    }

    private static int nodes(String value) {
        if (!value.equals("3") && !value.equals("5")) {
            throw new IllegalArgumentException("--nodes must be 3 or 5, not \"" + value + "\"");
        }
        return Integer.parseInt(value);
    }

    private static Path path(String name, String value) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException(name + " needs a value\n" + USAGE);
        }
        return Path.of(value);
    }

    private static long number(String name, String value, long low, long high) {
        if (!value.matches("[0-9]{1,18}") || Long.parseLong(value) < low || Long.parseLong(value) > high) {
            throw new IllegalArgumentException(
                    name + " must be a whole number within " + low + ".." + high + ", not \"" + value + "\"");
        }
        return Long.parseLong(value);
    }
}

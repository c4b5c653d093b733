package io.flotilla.entities;

import io.flotilla.json.internal.EntityJson;
import io.flotilla.shards.PartitionMachine;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The entities of one service. It takes the place of the supplier of state machines, in a server and in the test kits.
 *
 * <pre>{@code
 * var shop = Entities.of(new Order(timeToPay), new Stock());
 * ShardService service = ShardService.builder(stores, shop).groups(8).build();
 * InMemoryShards memory = InMemoryShards.of(shop);
 * }</pre>
 *
 * <p>A service has either entities or a {@link PartitionMachine}, from its creation on. A later build may add kinds.
 * Immutable and thread safe.
 */
public final class Entities implements Supplier<PartitionMachine> {
    private static final String LIST = ": list";

    private final SortedMap<String, EntityMachine.Served> kinds = new TreeMap<>();
    private final EntityMachine machine = new EntityMachine(kinds);

    private Entities(Collection<? extends Entity<?>> entities) {
        if (entities.isEmpty()) {
            throw new IllegalArgumentException("a service needs at least one entity");
        }
        for (Entity<?> entity : entities) {
            KindModel kind = KindModel.of(entity.getClass());
            EntityMachine.Served other = kinds.put(kind.name, new EntityMachine.Served(kind, entity));
            if (other != null) {
                throw new IllegalArgumentException(other.kind().type.getName() + " and " + kind.type.getName()
                        + " are both of the kind " + kind.name + "; give each kind one entity, with its own name");
            }
        }
    }

    /**
     * Checks the entities, so that a mistake fails the start and not a call.
     *
     * @throws IllegalArgumentException if two kinds have one name, a nested command, query or message has no handler, a
     *     handler has the wrong types, JSON does not support a record, or a record has an annotation of Jackson
     */
    public static Entities of(Entity<?>... entities) {
        return of(List.of(entities));
    }

    /** As {@link #of(Entity...)}. */
    public static Entities of(Collection<? extends Entity<?>> entities) {
        return new Entities(entities);
    }

    /** Returns the state machine that runs these entities. Only the library calls its methods. */
    @Override
    public PartitionMachine get() {
        return machine;
    }

    /**
     * Returns one sorted line for each name and type that these entities store or send. The test kit's {@code
     * EntitySchema} compares the lines of two builds.
     */
    public List<String> schema() {
        return describe().stream().filter(line -> !line.endsWith(LIST)).toList();
    }

    /** Returns the sorted names of the lists in the {@link #schema}, whose lines are the same for a list and a set. */
    public List<String> schemaLists() {
        return describe().stream()
                .filter(line -> line.endsWith(LIST))
                .map(line -> line.substring(0, line.length() - LIST.length()))
                .sorted()
                .toList();
    }

    /**
     * Returns the sorted names of the fields in the {@link #schema} to which {@link Entity#initialState} gives another
     * value than their default.
     */
    public List<String> schemaInitialFields() {
        Set<String> names = new TreeSet<>();
        kinds.forEach((name, each) -> {
            Object initial = EntityMachine.Served.initialFields(each.kind(), each.entity());
            if (initial != null) {
                EntityJson.describeWritten(name + " state", initial, names);
            }
        });
        return List.copyOf(names);
    }

    private Set<String> describe() {
        Set<String> lines = new TreeSet<>();
        kinds.values().forEach(each -> each.kind().describe(lines));
        return lines;
    }
}

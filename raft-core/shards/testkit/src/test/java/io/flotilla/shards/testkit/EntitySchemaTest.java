package io.flotilla.shards.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Kind;
import io.flotilla.json.Removed;
import io.flotilla.json.StoredAs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@SuppressWarnings("SameNameButDifferent") // each build has its own version of the same record
class EntitySchemaTest {
    @Kind("customer")
    static final class First extends Entity<First.State> {
        enum Tier {
            BASIC,
            GOLD
        }

        record Fax(String number) {}

        record State(String adress, Tier tier, List<Fax> faxes) {}

        record Move(String to) implements Command<Long> {}

        long on(Move move, Context<State> customer) {
            return 0;
        }
    }

    @Kind("customer")
    static final class Careless extends Entity<Careless.State> {
        enum Tier {
            BASIC,
            PREMIUM
        }

        record State(String address, Tier tier) {}
    }

    @Kind("customer")
    static final class Careful extends Entity<Careful.State> {
        enum Tier {
            BASIC,
            @StoredAs("GOLD")
            PREMIUM
        }

        @Removed("faxes")
        record State(@StoredAs("adress") String address, Tier tier, int visits) {}

        @StoredAs("Move")
        record Relocate(String to) implements Command<Long> {}

        long on(Relocate relocate, Context<State> customer) {
            return 0;
        }
    }

    @Kind("basket")
    static final class WithList extends Entity<WithList.State> {
        record State(List<String> items) {}
    }

    @Kind("basket")
    static final class WithSet extends Entity<WithSet.State> {
        record State(Set<String> items) {}
    }

    @Kind("account")
    static final class Daily extends Entity<Daily.State> {
        sealed interface Plan {}

        record Limits(long daily) implements Plan {}

        record State(Limits own, List<Limits> cards, Map<String, Limits> shops, Optional<Plan> plan) {}
    }

    @Kind("account")
    static final class Monthly extends Entity<Monthly.State> {
        sealed interface Plan {}

        record Limits(long daily, long monthly) implements Plan {}

        record State(Limits own, List<Limits> cards, Map<String, Limits> shops, Optional<Plan> plan, Limits added) {}

        private final Limits old;

        Monthly(long monthly) {
            old = new Limits(100, monthly);
        }

        @Override
        protected State initialState() {
            return new State(old, List.of(old), Map.of("a", old), Optional.of(old), new Limits(1, 2));
        }
    }

    @Test
    void newNestedFieldMustHaveItsDefaultInTheInitialState(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("entities.schema");
        EntitySchema.check(Entities.of(new Daily()), file);
        String first = Files.readString(file);

        assertThatThrownBy(() -> EntitySchema.check(Entities.of(new Monthly(1_000)), file))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("own.monthly", "cards[].monthly", "shops{}.monthly", "plan.Limits.monthly")
                .hasMessageContaining("top of the state")
                .hasMessageNotContainingAny("daily", "added");
        assertThat(file).hasContent(first);

        EntitySchema.check(Entities.of(new Monthly(0)), file);
        assertThat(Files.readAllLines(file)).contains("account state.own.monthly: long");
    }

    @Test
    void setMayBecomeAListButNotTheReverse(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("entities.schema");
        Path lists = directory.resolve("entities.schema.lists");
        EntitySchema.check(Entities.of(new WithSet()), file);
        assertThat(lists).doesNotExist();
        EntitySchema.check(Entities.of(new WithList()), file);

        assertThatThrownBy(() -> EntitySchema.check(Entities.of(new WithSet()), file))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll(lists.toString(), "basket state.items");

        Files.writeString(lists, "");
        EntitySchema.check(Entities.of(new WithSet()), file);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\uFEFF%s\n", "%s \t\n", "\n%s\n \n", "%s\r\n"})
    void filesSurviveAnEditor(String lineFormat, @TempDir Path directory) throws IOException {
        Path file = directory.resolve("entities.schema");
        Path lists = directory.resolve("entities.schema.lists");
        EntitySchema.check(Entities.of(new WithList()), file);
        for (Path each : List.of(file, lists)) {
            Files.writeString(
                    each,
                    String.join(
                            "",
                            Files.readAllLines(each).stream()
                                    .map(lineFormat::formatted)
                                    .toList()));
        }
        String saved = Files.readString(file) + Files.readString(lists);

        EntitySchema.check(Entities.of(new WithList()), file);
        assertThatThrownBy(() -> EntitySchema.check(Entities.of(new WithSet()), file))
                .hasMessageContaining("has a set where");
        assertThat(Files.readString(file) + Files.readString(lists)).isEqualTo(saved);
    }

    @Test
    void incompatibleBuildFailsAndCompatibleOneUpdatesTheFile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("entities.schema");
        EntitySchema.check(Entities.of(new First()), file);
        String first = Files.readString(file);

        assertThatThrownBy(() -> EntitySchema.check(Entities.of(new Careless()), file))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("state.adress: String", "constant GOLD", "faxes[].number", "command Move.to");
        assertThat(file).hasContent(first);

        EntitySchema.check(Entities.of(new Careful()), file);
        assertThat(Files.readAllLines(file)).contains("customer state.visits: int", "customer state.faxes: removed");
    }
}

package io.flotilla.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** The mistakes that fail the start, and not a call. */
class EntityStartTest {
    record State(int count) {}

    record Add() implements Command<State> {}

    @Kind("a")
    static class Plain extends Entity<State> {}

    @Kind("a")
    static final class SameName extends Entity<State> {}

    static final class Unnamed extends Entity<State> {}

    @Kind("a/b")
    static final class BadName extends Entity<State> {}

    @Kind("a")
    static final class Unhandled extends Entity<State> {
        record Close() implements Command<Void> {}
    }

    @Kind("a")
    static final class WrongAnswer extends Entity<State> {
        String on(Add add, Context<State> context) {
            return "";
        }
    }

    @Kind("a")
    static final class WritingQuery extends Entity<State> {
        record Get() implements Query<State> {}

        State on(Get get, Context<State> context) {
            return context.state();
        }
    }

    @Kind("a")
    static final class UnsupportedType extends Entity<UnsupportedType.Own> {
        record Own(Object anything) {}
    }

    @Test
    void eachMistakeNamesItsRemedy() {
        assertRefused("give each kind one entity", new Plain(), new SameName());
        assertRefused("@Kind", new Unnamed());
        assertRefused("a/b", new BadName());
        assertRefused("add the method on(Close, Context<State>)", new Unhandled());
        assertRefused("WrongAnswer.on(Add, Context) must return", new WrongAnswer());
        assertRefused("must take View<State>", new WritingQuery());
        assertRefused("Own.anything", new UnsupportedType());
        assertRefused("at least one");
    }

    @Test
    void subclassOfAnEntityHasItsKind() {
        assertThat(Entities.of(new Plain() {}).schema()).containsExactly("a state.count: int", "a state: record");
    }

    private static void assertRefused(String text, Entity<?>... entities) {
        assertThatThrownBy(() -> Entities.of(entities))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(text);
    }
}

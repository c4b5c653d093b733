package io.flotilla.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import java.lang.reflect.RecordComponent;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every setting can be changed by itself. */
class SettingsTest {
    /** These identify a group, and its factory methods take them. */
    private static final Set<String> IDENTITY = Set.of("groupId", "founders");

    static Stream<Record> settings() {
        return Stream.of(EngineConfig.DEFAULT, GroupConfig.restart(1, 1));
    }

    @ParameterizedTest
    @MethodSource("settings")
    void eachSettingHasAWithMethodThatChangesNothingElse(Record before) throws ReflectiveOperationException {
        RecordComponent[] components = before.getClass().getRecordComponents();
        for (RecordComponent setting : components) {
            String name = setting.getName();
            if (IDENTITY.contains(name)) {
                continue;
            }
            Object value = another(setting.getAccessor().invoke(before));
            Object after = before.getClass()
                    .getMethod(
                            "with" + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1),
                            setting.getType())
                    .invoke(before, value);

            for (RecordComponent other : components) {
                assertThat(other.getAccessor().invoke(after))
                        .as("%s after a change of %s", other.getName(), name)
                        .isEqualTo(
                                other.equals(setting)
                                        ? value
                                        : other.getAccessor().invoke(before));
            }
        }
    }

    private static Object another(Object value) {
        if (value instanceof Boolean flag) {
            return !flag;
        }
        if (value instanceof Integer number) {
            return number + 1;
        }
        return (Long) value + 1;
    }
}

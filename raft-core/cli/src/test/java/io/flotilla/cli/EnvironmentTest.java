package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EnvironmentTest {
    @ParameterizedTest
    @ValueSource(strings = {"${NAME}", "{{ name }}", "$NAME", "%NAME%", "@name@", "<no value>"})
    void unrenderedVariableIsRefused(String value) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);

        int exitCode = Flotilla.run(new String[] {"status"}, Map.of("FLOTILLA_DEPLOYMENT", value), out, out);

        assertThat(exitCode).isEqualTo(2);
        assertThat(text.toString()).contains("the variable FLOTILLA_DEPLOYMENT", "not expanded");
    }
}

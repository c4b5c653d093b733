package io.flotilla.example.kv.cli;

import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Takes the text after an option's equals sign as its value, even if it looks like an option, as in
 * {@code --prefix=-h}.
 */
final class LiteralValue implements IParameterPreprocessor {
    @Override
    public boolean preprocess(Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
        boolean literal = "=".equals(info.get("separator"))
                && !arguments.isEmpty()
                && arguments.peek().startsWith("-");
        if (literal) {
            option.setValue(arguments.pop());
        }
        return literal;
    }
}

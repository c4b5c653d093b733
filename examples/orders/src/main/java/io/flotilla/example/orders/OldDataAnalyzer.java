package io.flotilla.example.orders;

import io.flotilla.FlotillaException.BadDirectory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Names the command for the data of this example's release 0.9. A new application needs no such class. */
@org.springframework.core.annotation.Order(0)
class OldDataAnalyzer extends AbstractFailureAnalyzer<BadDirectory> {
    @Override
    protected @Nullable FailureAnalysis analyze(Throwable root, BadDirectory cause) {
        String action =
                "The data is from release 0.9, and is unchanged. Start examples/compatibility/orders.sh, or set another flotilla.directory.";
        boolean isOld = String.valueOf(cause.getMessage()).contains("created with a PartitionMachine");
        return isOld ? new FailureAnalysis(cause.getMessage(), action, cause) : null;
    }
}

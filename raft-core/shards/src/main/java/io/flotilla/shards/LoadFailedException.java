package io.flotilla.shards;

/**
 * A {@linkplain TypedShards#proposeAll bulk load} has ended, and some of its commands have no result. The others stay
 * applied. The cause is the failure of the first such command.
 */
public final class LoadFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient LoadReport<?> report;

    /** @param report has at least one failure */
    public LoadFailedException(LoadReport<?> report) {
        super(describe(report), report.failures().get(0).cause());
        this.report = report;
    }

    /** Returns the commands without a result, and how far the load has read its input. */
    public LoadReport<?> report() {
        return report;
    }

    private static String describe(LoadReport<?> report) {
        LoadReport.Failure<?> first = report.failures().get(0);
        long taken = report.applied() + report.rejected() + report.failures().size();
        return "the load has read " + taken + " commands and applied " + report.applied() + ", but "
                + report.failures().size()
                + " have no result" + (report.inputLeft() ? ", and the rest of its input was not read" : "")
                + "; correct the cause, and repeat it with the same request ids. The first has the index "
                + first.index() + ": " + first.cause().getMessage();
    }
}

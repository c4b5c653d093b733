package io.flotilla.server;

import com.google.gson.Gson;

/** Checks that the Gson on the class path can read records. Other libraries often bring in an older one. */
final class GsonVersion {
    private static final boolean READS_RECORDS = readsRecords();

    record Probe(int value) {}

    private GsonVersion() {}

    /** @throws IllegalStateException with the lines that the POM needs */
    static void requireSupported() {
        if (!READS_RECORDS) {
            throw new IllegalStateException("""
                    this program's Gson cannot read records, and flotilla-server needs Gson 2.10 or later; \
                    add this to the dependencies in the POM:
                    <dependency>
                      <groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.15.0</version>
                    </dependency>""");
        }
    }

    private static boolean readsRecords() {
        try {
            return new Gson().fromJson("{\"value\":1}", Probe.class).value() == 1;
        } catch (RuntimeException | AssertionError e) { // 2.8 throws the error
            return false;
        }
    }
}

package io.flotilla.transport.internal;

import io.flotilla.transport.NettyTransportConfig;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.Logger;

/** The end of a certificate's validity, and the warnings about it. Callers of {@link #log} must synchronize. */
final class Expiry {
    /** The numbers of days before expiry at which a warning is logged, in ascending order. */
    private static final int[] WARNING_DAYS = {1, 7, 30};

    private final String subject;
    private final Instant end;
    private final String consequence;
    private final String remedy;

    /** The threshold of the last logged warning. */
    private int loggedDays = Integer.MAX_VALUE;

    private Expiry(String subject, Instant end, String consequence, String remedy) {
        this.subject = subject;
        this.end = end;
        this.consequence = consequence;
        this.remedy = remedy;
    }

    static Expiry ofCertificate(NettyTransportConfig.TlsFiles files, Instant end) {
        return new Expiry(
                "the certificate " + files.certificate(),
                end,
                "other hosts refuse it",
                "replace it and its key, which are reloaded without a restart");
    }

    /**
     * Tracks a CA's expiry, which is easy to miss: the JDK accepts an expired CA, so hosts keep connecting while
     * OpenSSL clients fail.
     */
    static Expiry ofAuthority(NettyTransportConfig.TlsFiles files, Instant end) {
        return new Expiry(
                "the CA certificate in " + files.ca(),
                end,
                "clients may refuse this host",
                "add a new CA to that file on every host, then replace the certificates");
    }

    Instant end() {
        return end;
    }

    boolean isNear(Instant now) {
        return daysLeft(now) <= WARNING_DAYS[WARNING_DAYS.length - 1];
    }

    /** Logs a warning once per threshold, and once after expiry. */
    void log(Logger log, Instant now) {
        long left = daysLeft(now);
        if (left <= 0 && loggedDays > 0) {
            loggedDays = 0;
            log.error("{}", message(now));
        }
        for (int days : WARNING_DAYS) {
            if (left <= days && loggedDays > days) {
                loggedDays = days;
                log.warn("{}", message(now));
            }
        }
    }

    String message(Instant now) {
        long left = daysLeft(now);
        String when = left <= 0
                ? "expired at " + end + ": " + consequence
                : "expires at " + end + ", in " + left + (left == 1 ? " day" : " days");
        return subject + " " + when + "; " + remedy;
    }

    /** The days until expiry, rounded up; 0 or less once expired. */
    private long daysLeft(Instant now) {
        return Math.floorDiv(
                        Duration.between(now, end).toSeconds() - 1,
                        Duration.ofDays(1).toSeconds())
                + 1;
    }
}

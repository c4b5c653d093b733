package io.flotilla.example.kv.http;

/** An invalid request. The message tells the client which rule it broke. */
final class BadRequestException extends Exception {
    private final int status;
    private final String allowedMethods;

    BadRequestException(String message) {
        this(400, message);
    }

    BadRequestException(int status, String message) {
        this(status, message, "");
    }

    private BadRequestException(int status, String message, String allowedMethods) {
        super(message);
        this.status = status;
        this.allowedMethods = allowedMethods;
    }

    /** A 405 error. {@code allowed} lists the path's methods, separated by commas. */
    static BadRequestException wrongMethod(String method, String path, String allowed) {
        return new BadRequestException(
                405, method + " is not allowed on " + path + "; allowed methods: " + allowed, allowed);
    }

    int status() {
        return status;
    }

    /** Returns the value of the Allow header; empty for none. */
    String allowedMethods() {
        return allowedMethods;
    }
}

package io.flotilla.example.ondisk.node;

/** Fails a request with an HTTP status and a reason. */
public final class HttpFailure extends RuntimeException {
    private final int status;

    public HttpFailure(int status, String reason) {
        super(reason, null, false, false);
        this.status = status;
    }

    public int status() {
        return status;
    }
}

package io.flotilla.example.kv.http;

import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.api.Watch;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A complete HTTP request.
 *
 * @param path without the query, not decoded
 * @param query not decoded; empty if there is none
 * @param contentType in lower case and without parameters; empty if there is none
 * @param auditDetails further fields of the audit line, which a handler may add from any thread
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record Request(
        String method,
        String path,
        String query,
        String contentType,
        byte[] body,
        Sender sender,
        Map<String, Object> auditDetails) {
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final String ORIGIN = "http://";

    /** Creates a request from an unrestricted client of this release. */
    static Request of(String method, String uri, String contentTypeHeader, byte[] body) {
        return of(
                method,
                uri,
                contentTypeHeader,
                body,
                new Sender(Caller.UNRESTRICTED, null, false, false, null, "", false, true, Watch::close));
    }

    static Request of(String method, String uri, String contentTypeHeader, byte[] body, Sender sender) {
        String target = withoutOrigin(uri);
        int question = target.indexOf('?');
        String query = question < 0 ? "" : target.substring(question + 1);
        int semicolon = contentTypeHeader.indexOf(';');
        String type = semicolon < 0 ? contentTypeHeader : contentTypeHeader.substring(0, semicolon);
        return new Request(
                method,
                pathOf(uri),
                query,
                type.strip().toLowerCase(java.util.Locale.ROOT),
                body,
                sender,
                new ConcurrentHashMap<>());
    }

    static String pathOf(String uri) {
        String target = withoutOrigin(uri);
        int question = target.indexOf('?');
        return question < 0 ? target : target.substring(0, question);
    }

    /** A client that expects a proxy sends an absolute URL (RFC 9112 §3.2.2). */
    private static String withoutOrigin(String uri) {
        if (!uri.regionMatches(true, 0, ORIGIN, 0, ORIGIN.length())) {
            return uri;
        }
        int slash = uri.indexOf('/', ORIGIN.length());
        return slash < 0 ? "/" : uri.substring(slash);
    }

    Request withoutBody() {
        return new Request(method, path, query, contentType, new byte[0], sender, auditDetails);
    }

    /** The parameters of the query alone, for a request whose body is JSON. */
    Parameters queryParameters() throws BadRequestException {
        Parameters parameters = new Parameters();
        parameters.addQuery(query);
        return parameters;
    }

    /** The parameters of query and form body together. */
    Parameters parameters() throws BadRequestException {
        Parameters parameters = queryParameters();
        if (body.length > 0) {
            if (!contentType.equals(FORM)) {
                throw new BadRequestException("a body must be of type " + FORM + ", not \"" + contentType + "\"");
            }
            parameters.addForm(body);
        }
        return parameters;
    }
}

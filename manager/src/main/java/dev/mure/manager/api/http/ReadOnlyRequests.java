package dev.mure.manager.api.http;

import org.eclipse.jetty.server.Request;

/** Matches GET and HEAD requests. */
final class ReadOnlyRequests {

    private ReadOnlyRequests() {}

    /** True if this is a GET or HEAD request for the given path. */
    static boolean matches(Request request, String path) {
        boolean readOnly = request.getMethod().equals("GET") || request.getMethod().equals("HEAD");
        return readOnly && Request.getPathInContext(request).equals(path);
    }
}

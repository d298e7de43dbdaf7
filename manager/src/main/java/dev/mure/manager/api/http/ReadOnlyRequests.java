package dev.mure.manager.api.http;

import org.eclipse.jetty.server.Request;

/** Matches GET and HEAD requests. */
final class ReadOnlyRequests {

    private ReadOnlyRequests() {}

    /** True if this is a GET or HEAD request for the given path. */
    static boolean of(Request request, String path) {
        boolean reads = request.getMethod().equals("GET") || request.getMethod().equals("HEAD");
        return reads && Request.getPathInContext(request).equals(path);
    }
}

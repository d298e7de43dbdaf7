package dev.mure.manager.api.http;

import org.eclipse.jetty.server.Request;

/** Requests that only want to see a page. */
final class ReadOnlyRequests {

    private ReadOnlyRequests() {}

    /** Whether it is one, and for that path. */
    static boolean of(Request request, String path) {
        boolean reads = request.getMethod().equals("GET") || request.getMethod().equals("HEAD");
        return reads && Request.getPathInContext(request).equals(path);
    }
}

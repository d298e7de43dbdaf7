package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Maps requests to handlers by method and path. */
final class DockerRouter {

    /** Matches any single path segment. */
    private static final String ANY_SEGMENT = "*";
    /** At the end of a pattern, matches all remaining segments. */
    private static final String ANY_SUFFIX = "**";

    private final List<Route> routes = new ArrayList<>();

    /** Handles a request. */
    interface Handler {
        DockerResponse handle(DockerRequest request) throws DockerApiException, InvalidFieldException;
    }

    private record Route(String method, List<String> path, Handler handler) {

        boolean matches(DockerRequest request) {
            List<String> segments = request.path();
            boolean prefixOnly = path.getLast().equals(ANY_SUFFIX);
            int fixed = prefixOnly ? path.size() - 1 : path.size();
            return method.equals(request.method())
                    && (prefixOnly ? segments.size() >= fixed : segments.size() == fixed)
                    && IntStream.range(0, fixed)
                            .allMatch(i -> path.get(i).equals(ANY_SEGMENT) || path.get(i).equals(segments.get(i)));
        }
    }

    /**
     * Adds a route.
     *
     * @param path the pattern, with {@code *} for each segment that may have any value
     */
    DockerRouter add(String method, String path, Handler handler) {
        routes.add(new Route(method, List.of(path.split("/", -1)), handler));
        return this;
    }

    List<String> describeRoutes() {
        return routes.stream().map(route -> route.method() + " /" + String.join("/", route.path())).toList();
    }

    /** Returns the handler of the first matching route. */
    Handler find(DockerRequest request) throws DockerApiException {
        return routes.stream()
                .filter(route -> route.matches(request))
                .findFirst()
                .map(Route::handler)
                .orElseThrow(() -> new DockerApiException(404, "page not found"));
    }
}

package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Maps requests to handlers by method and path. */
final class DockerRouter {

    /** Matches any single path segment. */
    private static final String ANY = "*";
    /** At the end of a pattern, matches all remaining segments. */
    private static final String REST = "**";

    private final List<Route> routes = new ArrayList<>();

    /** Handles a request. */
    interface Action {
        DockerResponse answer(DockerRequest request) throws DockerApiException, InvalidFieldException;
    }

    private record Route(String method, List<String> path, Action action) {

        boolean leads(DockerRequest request) {
            List<String> asked = request.path();
            boolean open = path.getLast().equals(REST);
            int fixed = open ? path.size() - 1 : path.size();
            return method.equals(request.method())
                    && (open ? asked.size() >= fixed : asked.size() == fixed)
                    && IntStream.range(0, fixed)
                            .allMatch(i -> path.get(i).equals(ANY) || path.get(i).equals(asked.get(i)));
        }
    }

    /**
     * Adds a route.
     *
     * @param path the pattern, with {@code *} for each segment that may have any value
     */
    DockerRouter add(String method, String path, Action action) {
        routes.add(new Route(method, List.of(path.split("/", -1)), action));
        return this;
    }

    /** Returns the handler of the first matching route. */
    Action find(DockerRequest request) throws DockerApiException {
        return routes.stream()
                .filter(route -> route.leads(request))
                .findFirst()
                .map(Route::action)
                .orElseThrow(() -> new DockerApiException(404, "page not found"));
    }
}

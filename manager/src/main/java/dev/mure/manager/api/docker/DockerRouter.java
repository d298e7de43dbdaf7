package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Which request is answered by what. */
final class DockerRouter {

    /** Stands for one segment of a path. */
    private static final String ANY = "*";
    /** At the end of a path: whatever follows. */
    private static final String REST = "**";

    private final List<Route> routes = new ArrayList<>();

    /** Answers a request. */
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

    /** @param path its segments, with a star for each that may be anything */
    DockerRouter add(String method, String path, Action action) {
        routes.add(new Route(method, List.of(path.split("/", -1)), action));
        return this;
    }

    /** The first that leads there. */
    Action find(DockerRequest request) throws DockerApiException {
        return routes.stream()
                .filter(route -> route.leads(request))
                .findFirst()
                .map(Route::action)
                .orElseThrow(() -> new DockerApiException(404, "page not found"));
    }
}

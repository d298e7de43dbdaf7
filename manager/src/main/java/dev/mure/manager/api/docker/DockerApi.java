package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import dev.mure.node.docker.ApiVersions;
import dev.mure.v1.FileKind;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The swarm part of the Docker Engine API. It is a client of the Control API and has no other access to the state, so
 * authentication, authorization, limits and forwarding to the leader all happen there.
 */
public final class DockerApi {

    /** The API version advertised to clients. */
    public static final String VERSION = ApiVersions.NEWEST;

    private static final int SPEC_CACHE_HEAP_DIVISOR = 32;
    private static final Pattern VERSIONED = Pattern.compile("/v(\\d{1,4})\\.(\\d{1,4})(/.*)");
    private static final Set<String> RESOURCES = Set.of("_ping", "auth", "build", "commit", "configs", "containers",
            "distribution", "events", "exec", "grpc", "images", "info", "networks", "nodes", "plugins", "secrets",
            "services",
            "session", "swarm", "system", "tasks", "version", "volumes");

    private final DockerRouter router = new DockerRouter();
    private final String swarmStatus;

    private DockerApi(String swarmStatus) {
        this.swarmStatus = swarmStatus;
        SystemEndpoints.addPingAndVersion(router);
    }

    /** Returns the API of a locked manager. */
    public static DockerApi locked() {
        DockerApi api = new DockerApi("locked");
        new LockedSwarmEndpoints().addTo(api.router);
        return api;
    }

    /**
     * @param random the source of request ids and of names for unnamed services
     */
    public DockerApi(RandomGenerator random) {
        this("active/manager");
        RequestIdFactory requestIds = new RequestIdFactory(random);
        RenderedSpecs specs = new RenderedSpecs(Runtime.getRuntime().maxMemory() / SPEC_CACHE_HEAP_DIVISOR);
        new ServiceEndpoints(requestIds, specs).addTo(router);
        new TaskEndpoints(specs).addTo(router);
        new NodeEndpoints(requestIds).addTo(router);
        new FileEndpoints(FileKind.FILE_KIND_SECRET, "secrets", requestIds).addTo(router);
        new FileEndpoints(FileKind.FILE_KIND_CONFIG, "configs", requestIds).addTo(router);
        new NetworkEndpoints(requestIds).addTo(router);
        new SwarmEndpoints(requestIds).addTo(router);
        new LogEndpoints().addTo(router);
        new EventEndpoints().addTo(router);
        new SystemEndpoints().addTo(router);
    }

    /**
     * Splits a path into segments, without the optional version prefix; empty if it is not a Docker API path.
     *
     * @throws DockerApiException if the API version is not supported
     */
    public static Optional<List<String>> parsePath(String path) throws DockerApiException {
        Matcher versioned = VERSIONED.matcher(path);
        String unversioned = versioned.matches() ? versioned.group(3) : path;
        List<String> segments = List.of(unversioned.substring(Math.min(1, unversioned.length())).split("/"));
        if (!versioned.matches()) {
            return Optional.of(segments).filter(all -> RESOURCES.contains(all.getFirst()));
        }
        int minor = Integer.parseInt(versioned.group(2));
        String version = versioned.group(1) + '.' + minor;
        boolean majorIsOne = versioned.group(1).equals("1");
        if (!majorIsOne || minor > ApiVersions.NEWEST_MINOR) {
            throw new DockerApiException(400,
                    "client version " + version + " is too new. Maximum supported API version is " + VERSION);
        }
        if (minor < ApiVersions.OLDEST_MINOR) {
            throw new DockerApiException(400,
                    "client version " + version + " is too old. Minimum supported API version is 1."
                            + ApiVersions.OLDEST_MINOR + ", please upgrade your client to a newer version");
        }
        return Optional.of(segments);
    }

    /** Returns this manager's swarm status, which is sent to clients with every response. */
    public String swarmStatus() {
        return swarmStatus;
    }

    /** Returns each route as {@code METHOD /PATH}, with asterisks for the variable segments. */
    public List<String> routes() {
        return router.describeRoutes();
    }

    /** Handles a request. Never throws: errors are returned as responses. */
    public DockerResponse handle(DockerRequest request) {
        try {
            return router.find(request).handle(request);
        } catch (DockerApiException e) {
            return DockerResponse.of(e);
        } catch (InvalidFieldException e) {
            return DockerResponse.of(DockerApiException.of(e));
        }
    }
}

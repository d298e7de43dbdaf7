package dev.mure.agent.dockerapi;

import io.netty.handler.codec.http.HttpMethod;
import java.util.List;

/** The handler of a request, chosen by its method and path. */
enum RequestRoute {
    /** Tunnelled to the engine unchanged. */
    ENGINE,
    /** Forwarded to the manager. */
    SWARM,
    /** Forwarded to the manager after the ids of the engine's predefined networks are resolved. */
    SERVICE_WRITE,
    /** {@code docker swarm init}, {@code join} and {@code leave}. */
    MEMBERSHIP,
    PING, VERSION, INFO, EVENTS,
    CONTAINER_CREATE, CONTAINER_LIST, CONTAINER_INSPECT,
    NETWORK_LIST, NETWORK_INSPECT, NETWORK_CREATE, NETWORK_REMOVE, NETWORK_PRUNE, NETWORK_CONNECT, NETWORK_DISCONNECT,
    VOLUME_PRUNE;

    static RequestRoute of(ProxyRequest request) {
        List<String> path = request.segments();
        HttpMethod method = request.method();
        return switch (path.getFirst()) {
            case "services" -> method.equals(HttpMethod.POST) ? SERVICE_WRITE : SWARM;
            case "swarm" -> method.equals(HttpMethod.POST) && path.size() == 2
                    && List.of("init", "join", "leave").contains(path.getLast()) ? MEMBERSHIP : SWARM;
            case "tasks", "nodes", "secrets", "configs" -> SWARM;
            default -> switch (method.name() + " " + pathPattern(path)) {
                case "GET _ping", "HEAD _ping" -> PING;
                case "GET version" -> VERSION;
                case "GET info" -> INFO;
                case "GET events" -> EVENTS;
                case "POST containers/create" -> CONTAINER_CREATE;
                case "GET containers/json" -> CONTAINER_LIST;
                case "GET containers/*/json" -> CONTAINER_INSPECT;
                case "GET networks", "GET networks/" -> NETWORK_LIST;
                case "POST networks/create" -> NETWORK_CREATE;
                case "POST networks/prune" -> NETWORK_PRUNE;
                case "POST volumes/prune" -> VOLUME_PRUNE;
                case "POST networks/*/connect" -> NETWORK_CONNECT;
                case "POST networks/*/disconnect" -> NETWORK_DISCONNECT;
                default -> path.size() == 2 && path.getFirst().equals("networks") ? networkRoute(method) : ENGINE;
            };
        };
    }

    /** Returns the path with an asterisk in place of the object's id. Container names may start with a slash. */
    private static String pathPattern(List<String> path) {
        return path.size() > 2 ? path.getFirst() + "/*/" + path.getLast() : String.join("/", path);
    }

    private static RequestRoute networkRoute(HttpMethod method) {
        if (method.equals(HttpMethod.GET)) {
            return NETWORK_INSPECT;
        }
        return method.equals(HttpMethod.DELETE) ? NETWORK_REMOVE : ENGINE;
    }
}

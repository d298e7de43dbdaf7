package dev.mure.agent.network;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.mure.agent.json.JsonView;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Asks the kernel for its routes, because only it has the order of its tables. */
final class RouteLookup {

    /** The status would be 1 if one address has no route. */
    private static final List<String> COMMAND = List.of("sh", "-c", "ip -json -force -batch - || true");

    private RouteLookup() {}

    /** Returns the outgoing interface for each IP address that has a route. Starts at most one process. */
    static Map<String, String> devices(CommandRunner commands, Collection<String> addresses)
            throws IOException, InterruptedException {
        if (addresses.isEmpty()) {
            return Map.of();
        }
        String routes = commands.run(
                addresses.stream().map(address -> "route get " + address + '\n').collect(Collectors.joining()),
                COMMAND);
        try {
            return routes.lines().flatMap(line -> JsonView.listOf(JsonParser.parseString(line)).stream()).collect(
                    Collectors.toMap(route -> route.string("dst"), route -> route.string("dev"), (first, _) -> first));
        } catch (JsonParseException e) {
            throw new IOException("can't parse the output of `ip`: " + e.getMessage(), e);
        }
    }
}

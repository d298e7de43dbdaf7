package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Node;
import dev.mure.v1.UnlockManagerRequest;
import java.util.List;

/** The endpoints of a locked manager: they report that the swarm is locked, and accept the unlock key. */
final class LockedSwarmEndpoints {

    /** Clients print this message verbatim, so it names Docker's own command. */
    private static final String LOCKED = "Swarm is encrypted and needs to be unlocked before it can be used. Please use"
            + " \"docker swarm unlock\" to unlock it.";

    void addTo(DockerRouter routes) {
        routes.add("GET", "info", _ -> DockerResponse.json(SystemEndpoints.machine(Node.getDefaultInstance()).put("Swarm",
                new TemplateObject()
                        .put("NodeID", "")
                        .put("LocalNodeState", "locked")
                        .put("ControlAvailable", false)
                        .put("Error", LOCKED)
                        .put("RemoteManagers", null))))
                .add("POST", "swarm/unlock", LockedSwarmEndpoints::unlock);
        for (String method : List.of("GET", "POST", "DELETE", "PUT", "HEAD")) {
            routes.add(method, "**", _ -> {
                throw new DockerApiException(503, LOCKED);
            });
        }
    }

    private static DockerResponse unlock(DockerRequest request) throws DockerApiException, InvalidFieldException {
        request.call(ControlGrpc.getUnlockManagerMethod(),
                UnlockManagerRequest.newBuilder().setUnlockKey(request.fields().text("UnlockKey")).build());
        return DockerResponse.nothing(200);
    }
}

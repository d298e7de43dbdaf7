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
    private static final String LOCKED_MESSAGE =
            "Swarm is encrypted and needs to be unlocked before it can be used. Please use"
                    + " \"docker swarm unlock\" to unlock it.";

    void addTo(DockerRouter router) {
        router.add("GET", "info",
                _ -> DockerResponse.json(SystemEndpoints.hostInfo(Node.getDefaultInstance()).put("Swarm",
                        new TemplateObject()
                                .put("NodeID", "")
                                .put("LocalNodeState", "locked")
                                .put("ControlAvailable", false)
                                .put("Error", LOCKED_MESSAGE)
                                .put("RemoteManagers", null))))
                .add("POST", "swarm/unlock", LockedSwarmEndpoints::unlock);
        for (String method : List.of("GET", "POST", "DELETE", "PUT", "HEAD")) {
            router.add(method, "**", _ -> {
                throw new DockerApiException(503, LOCKED_MESSAGE);
            });
        }
    }

    private static DockerResponse unlock(DockerRequest request) throws DockerApiException, InvalidFieldException {
        request.call(ControlGrpc.getUnlockManagerMethod(),
                UnlockManagerRequest.newBuilder().setUnlockKey(request.fields().string("UnlockKey")).build());
        return DockerResponse.empty(200);
    }
}

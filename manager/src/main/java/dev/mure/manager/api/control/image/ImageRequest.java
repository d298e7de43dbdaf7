package dev.mure.manager.api.control.image;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.Revision;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Optional;

/**
 * A valid spec whose image is to be resolved and checked.
 *
 * @param login the credentials for the image's registry; empty to use the node's own
 * @param current the revision that the service currently runs; empty for a new service
 */
public record ImageRequest(ClusterState state, ServiceSpec spec, Optional<RegistryLogin> login,
        Optional<Revision> current) {

    public TaskSpec task() {
        return spec.getTask();
    }
}

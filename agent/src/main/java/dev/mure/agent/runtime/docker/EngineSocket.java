package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.docker.engine.EngineVersion;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;

/** Recognizes and replaces containers' mounts of the engine's socket. */
public final class EngineSocket {

    /**
     * The name that a node's Docker socket reports in {@code /version}. Such a socket must not be used as the engine.
     */
    public static final String COMPONENT_NAME = "Mure";

    private static final Set<String> STANDARD_PATHS = Set.of("/var/run/docker.sock", "/run/docker.sock");

    private EngineSocket() {}

    /** True if a bind mount's source is a standard path of the engine's socket. */
    public static boolean isStandardPath(String source) {
        return STANDARD_PATHS.contains(source);
    }

    /** True if the version response comes from a Mure manager or agent. */
    static boolean isMure(EngineVersion version) {
        return version.names().contains(COMPONENT_NAME);
    }

    /**
     * @param nodeSocket the socket to mount instead of the engine's
     */
    static ContainerSpec replaceMounts(ContainerSpec spec, Supplier<Path> nodeSocket) {
        ContainerSpec.Builder builder = spec.toBuilder();
        for (Mount.Builder mount : builder.getMountsBuilderList()) {
            if (mount.getType() == Mount.Type.BIND && isStandardPath(mount.getSource())) {
                mount.setSource(nodeSocket.get().toString());
            }
        }
        return builder.build();
    }
}

package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.Version;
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
    public static final String OF_A_NODE = "Mure";

    private static final Set<String> USUAL = Set.of("/var/run/docker.sock", "/run/docker.sock");

    private EngineSocket() {}

    /** True if a bind mount's source is a standard path of the engine's socket. */
    public static boolean isMeant(String source) {
        return USUAL.contains(source);
    }

    /** True if the version response comes from a Mure manager or agent. */
    static boolean isOfANode(Version version) {
        return (version.getPlatform() != null && OF_A_NODE.equals(version.getPlatform().getName()))
                || (version.getComponents() != null
                        && version.getComponents().stream().anyMatch(part -> OF_A_NODE.equals(part.getName())));
    }

    /**
     * @param nodeSocket the socket to mount instead of the engine's
     */
    static ContainerSpec replaced(ContainerSpec spec, Supplier<Path> node) {
        ContainerSpec.Builder changed = spec.toBuilder();
        for (Mount.Builder mount : changed.getMountsBuilderList()) {
            if (mount.getType() == Mount.Type.BIND && isMeant(mount.getSource())) {
                mount.setSource(node.get().toString());
            }
        }
        return changed.build();
    }
}

package dev.mure.node.docker;

/**
 * Error messages for the {@code docker swarm} commands that change a node's membership. They are returned with HTTP
 * status 503.
 */
public final class SwarmMembership {

    /** Installers match this sentence to detect that the node needs no setup. */
    private static final String ALREADY_MEMBER = "This node is already part of a swarm.";

    private SwarmMembership() {}

    /** @param command {@code init}, {@code join} or {@code leave} */
    public static String rejectionMessage(String command) {
        return switch (command) {
            case "init" ->
                    ALREADY_MEMBER + " Use \"mure swarm leave\" to leave it and \"mure swarm init\" to create another.";
            case "join" ->
                    ALREADY_MEMBER + " Use \"mure swarm leave\" to leave it and \"mure swarm join\" to join another.";
            case "leave" -> "This node is part of a Mure swarm. Use \"mure swarm leave\" on the node to leave it.";
            default -> throw new IllegalArgumentException(command);
        };
    }
}

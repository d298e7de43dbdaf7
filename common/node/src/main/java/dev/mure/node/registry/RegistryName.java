package dev.mure.node.registry;

/** Determines the registry of an image reference the way container engines do. */
public final class RegistryName {

    /** The default registry, Docker Hub. */
    public static final String HUB = "docker.io";

    static final String LEGACY_HUB = "index.docker.io";
    private static final String HUB_ADDRESS = "https://" + LEGACY_HUB + "/v1/";

    private RegistryName() {}

    /**
     * Returns the {@code HOST[:PORT]} of a reference such as {@code 10.0.0.1:5000/team/web:1}; {@link #HUB} if it
     * specifies none.
     */
    public static String of(String image) {
        int slash = image.indexOf('/');
        String firstComponent = slash < 0 ? "" : image.substring(0, slash);
        return isHost(firstComponent) && !firstComponent.equals(LEGACY_HUB) ? firstComponent : HUB;
    }

    /** True if the part before the first slash is a registry host; otherwise it is a user name. */
    static boolean isHost(String firstComponent) {
        return firstComponent.indexOf('.') >= 0 || firstComponent.indexOf(':') >= 0
                || firstComponent.equals("localhost")
                || firstComponent.chars().anyMatch(Character::isUpperCase);
    }

    /**
     * Returns the server address under which a registry's logins are stored and by which engines match them. Docker Hub
     * uses a legacy address.
     */
    public static String address(String registry) {
        return registry.equals(HUB) ? HUB_ADDRESS : registry;
    }

    /** Returns the command that logs in to the registry. */
    public static String loginCommand(String registry) {
        return registry.equals(HUB) ? "docker login" : "docker login " + registry;
    }
}

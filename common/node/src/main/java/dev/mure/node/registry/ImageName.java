package dev.mure.node.registry;

import java.util.Optional;

/**
 * An image reference, parsed the way container engines parse it.
 *
 * @param name the registry and repository as written
 * @param tag empty if there is none
 * @param digest `sha256:…`; empty if there is none
 */
public record ImageName(String name, Optional<String> tag, Optional<String> digest) {

    public static ImageName parse(String reference) {
        int at = reference.indexOf('@');
        String tagged = at >= 0 ? reference.substring(0, at) : reference;
        int colon = tagged.indexOf(':', tagged.lastIndexOf('/') + 1);
        return new ImageName(colon >= 0 ? tagged.substring(0, colon) : tagged,
                colon >= 0 ? Optional.of(tagged.substring(colon + 1)) : Optional.empty(),
                at >= 0 ? Optional.of(reference.substring(at + 1)) : Optional.empty());
    }

    /** Returns this reference pinned to the digest; unchanged if it already has a digest. */
    public ImageName pinnedTo(String newDigest) {
        return digest.isPresent() ? this : new ImageName(name, tag, Optional.of(newDigest));
    }

    /** Returns this reference without its digest, so that it denotes the tag's current image. */
    public ImageName withoutDigest() {
        return new ImageName(name, tag, Optional.empty());
    }

    /**
     * Returns the version to request from the registry: the digest, otherwise the tag, otherwise `latest`. Never empty,
     * which would request all tags.
     */
    public String version() {
        return digest.or(() -> tag).orElse("latest");
    }

    /** True if both references are in the same repository: `web` is `docker.io/library/web`. */
    public boolean hasSameRepository(ImageName other) {
        return repository().equals(other.repository());
    }

    /** Returns the reference as a user writes it. */
    public String reference() {
        return name + tag.map(text -> ":" + text).orElse("") + digest.map(text -> "@" + text).orElse("");
    }

    /** Returns the registry that hosts the image. */
    public String registry() {
        return RegistryName.of(name);
    }

    /**
     * Returns the fully qualified reference, with the defaults that engines add: {@code web} becomes
     * {@code docker.io/library/web:latest}.
     */
    public String fullyQualified() {
        String suffix = reference().substring(name.length());
        return repository() + (suffix.isEmpty() ? ":latest" : suffix);
    }

    /** True if two references are equal once fully qualified. */
    public static boolean isSameImage(String reference, String other) {
        return reference.equals(other) || parse(reference).fullyQualified().equals(parse(other).fullyQualified());
    }

    /** Returns the repository path within the registry: {@code library/web} for {@code web}. */
    public String path() {
        int slash = name.indexOf('/');
        String path = slash > 0 && RegistryName.isHost(name.substring(0, slash)) ? name.substring(slash + 1) : name;
        boolean official = registry().equals(RegistryName.HUB) && path.indexOf('/') < 0;
        return (official ? "library/" : "") + path;
    }

    private String repository() {
        return registry() + '/' + path();
    }
}

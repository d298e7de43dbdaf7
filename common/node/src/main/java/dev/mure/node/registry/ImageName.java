package dev.mure.node.registry;

import java.util.Optional;

/**
 * The name of an image taken apart, as engines read it.
 *
 * @param name
 *            registry and repository as written
 * @param tag
 *            empty if there is none
 * @param digest
 *            `sha256:…`, empty if there is none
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

    /** The same name for exactly that image; one that names an image exactly already is left as it is. */
    public ImageName pinnedTo(String wanted) {
        return digest.isPresent() ? this : new ImageName(name, tag, Optional.of(wanted));
    }

    /** What its tag says now. */
    public ImageName withoutDigest() {
        return new ImageName(name, tag, Optional.empty());
    }

    /** What the registry is asked for: the digest if there is one, never all tags there are. */
    public String version() {
        return digest.or(() -> tag).orElse("latest");
    }

    /** Whether both are names of one repository: `web` is `docker.io/library/web`. */
    public boolean isOfRepository(ImageName other) {
        return repository().equals(other.repository());
    }

    /** As a user writes it. */
    public String reference() {
        return name + tag.map(text -> ":" + text).orElse("") + digest.map(text -> "@" + text).orElse("");
    }

    /** The registry that it comes from. */
    public String registry() {
        return RegistryName.of(name);
    }

    /** With everything that engines add where it is left out: {@code web} is {@code docker.io/library/web:latest}. */
    public String full() {
        String exact = reference().substring(name.length());
        return repository() + (exact.isEmpty() ? ":latest" : exact);
    }

    /** Whether two names mean one image. */
    public static boolean same(String some, String other) {
        return some.equals(other) || parse(some).full().equals(parse(other).full());
    }

    /** The repository within its registry: {@code library/web} for {@code web}. */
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

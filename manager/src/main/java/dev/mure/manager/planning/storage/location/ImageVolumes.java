package dev.mure.manager.planning.storage.location;

import dev.mure.docker.text.NameSuggestion;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the {@code VOLUME} paths of an image with the mounts of a container. */
public record ImageVolumes(ContainerSpec container, ImageDetails image) {

    /** Hold copies of images, and are usually left unmounted on purpose. */
    private static final Set<String> DISPOSABLE = Set.of("/var/lib/docker", "/var/lib/registry");
    private static final Pattern DAEMON_SUFFIX = Pattern.compile("(d|-server)$");
    /** A variable or an option that names a server's data directory, with that directory. */
    private static final Pattern DATA_SETTING =
            Pattern.compile("(?i)(?:pgdata|dbpath|data[-_]?(?:dir|directory|path))[= ](/\\S*)");
    /** Shorter names, such as {@code sh}, are a prefix of too many words. */
    private static final int MIN_DAEMON_NAME_LENGTH = 5;

    /** True if the revision's details list all of its image's volumes. Those of a revision that has run do. */
    public static boolean areKnown(Revision revision) {
        return revision.hasStableAt()
                || (revision.hasImageDetails() && !revision.getImageDetails().getConfigurationUnknown());
    }

    /** Returns the paths at which each task gets an anonymous volume that the spec does not list. */
    public List<String> unmounted() {
        return declared().stream().filter(path -> targets().noneMatch(path::equals)).toList();
    }

    /** Returns the unmounted paths that almost surely hold data which should outlive a task. */
    public List<String> losingData(boolean job) {
        if (mountsItsDataDirectory()) {
            return List.of();
        }
        return unmounted().stream()
                .filter(path -> !MountTarget.of(path).hasScratchWord())
                .filter(path -> misplacedMount(path).isPresent() || (!job && isForgottenDatabase(path))).toList();
    }

    /**
     * Returns the mount that was probably intended for an unmounted path: one with a typo in its target, or one on a
     * parent directory, where the anonymous volume shadows it.
     */
    public Optional<Mount> misplacedMount(String path) {
        List<Mount> writable = container.getMountsList().stream().filter(RunData::isWritable).toList();
        if (writable.stream().anyMatch(mount -> isBelow(target(mount), path))) {
            return Optional.empty();
        }
        List<String> declared = declared();
        return writable.stream().filter(mount -> !declared.contains(target(mount)))
                .filter(mount -> isBelow(path, target(mount)) || (!MountTarget.of(mount.getTarget()).hasScratchWord()
                        && NameSuggestion.of(path, List.of(target(mount))) != null && !isNumberedDisk(mount, path)))
                .findFirst();
    }

    /** True if a setting such as {@code PGDATA} points into a mount, at a place that no anonymous volume shadows. */
    private boolean mountsItsDataDirectory() {
        return Stream.concat(container.getEnvList().stream(), Stream.of(commandLine()))
                .flatMap(text -> DATA_SETTING.matcher(text).results()).map(setting -> normalize(setting.group(1)))
                .filter(directory -> unmounted().stream().noneMatch(path -> isAtOrBelow(directory, path)))
                .anyMatch(directory -> container.getMountsList().stream()
                        .anyMatch(mount -> RunData.isWritable(mount) && isAtOrBelow(directory, target(mount))));
    }

    /** Beside {@code /data}, {@code /data1} is no typo if the command names it, or a range such as {@code /data{1...4}}. */
    private boolean isNumberedDisk(Mount mount, String path) {
        return target(mount).matches(Pattern.quote(path) + "\\d+")
                && (commandLine().contains(target(mount)) || commandLine().contains(path + '{'));
    }

    private String commandLine() {
        return String.join(" ", container.getCommandList()) + ' ' + String.join(" ", container.getArgsList());
    }

    private boolean isForgottenDatabase(String path) {
        List<String> declared = declared();
        return MountTarget.of(path).isDatabaseDirectory() && !DISPOSABLE.contains(path)
                && targets().noneMatch(target -> isBelow(target, path) || declared.contains(target))
                && !replacesProgram(container, path);
    }

    /**
     * The managers do not know the image's own command. A server is named after its image or its directory, as in
     * {@code postgres -c fsync=on} or {@code mysqld}; {@code pg_dump}, {@code mysqldump} and a shell are not.
     */
    static boolean replacesProgram(ContainerSpec container, String path) {
        String program = Stream.concat(container.getCommandList().stream(), container.getArgsList().stream())
                .findFirst().orElse("");
        if (program.isEmpty() || program.startsWith("-")) {
            return false;
        }
        String name = DAEMON_SUFFIX.matcher(program.substring(program.lastIndexOf('/') + 1)).replaceFirst("");
        return name.length() < MIN_DAEMON_NAME_LENGTH
                || !('/' + ImageName.parse(container.getImage()).path() + path).contains('/' + name);
    }

    private List<String> declared() {
        return image.getVolumesList().stream().map(ImageVolumes::normalize).distinct().toList();
    }

    private Stream<String> targets() {
        return container.getMountsList().stream().map(ImageVolumes::target);
    }

    private static boolean isBelow(String path, String parent) {
        return path.startsWith(parent + '/');
    }

    private static boolean isAtOrBelow(String path, String parent) {
        return isBelow(path + '/', parent);
    }

    /** Returns the mount's target as engines compare it. */
    public static String target(Mount mount) {
        return normalize(mount.getTarget());
    }

    private static String normalize(String path) {
        return Arrays.stream(path.split("/", -1))
                .filter(part -> !part.isEmpty() && !part.equals("."))
                .collect(Collectors.joining("/", "/", ""));
    }
}

package dev.mure.spec;

import static dev.mure.spec.SpecValidation.checkLabels;
import static dev.mure.spec.SpecValidation.checkText;
import static dev.mure.spec.SpecValidation.quoted;
import static dev.mure.spec.SpecValidation.require;

import dev.mure.v1.BindOptions;
import dev.mure.v1.Mount;
import dev.mure.v1.VolumeOptions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks what a container is to see of disks: all that an engine would refuse only when a task is made. */
final class MountValidation {

    /** The engine's rule. */
    private static final Pattern VOLUME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}");
    private static final int MAX_MODE = 0b111_111_111_111;

    private MountValidation() {}

    static void check(List<Mount> mounts) throws InvalidSpecException {
        require(mounts.size() <= SpecLimits.MOUNTS,
                "mount: " + mounts.size() + " are too many: at most " + SpecLimits.MOUNTS);
        Set<String> targets = new HashSet<>();
        for (Mount mount : mounts) {
            checkText("mount", List.of(mount.getSource(), mount.getTarget(), mount.getVolumeOptions().getSubpath()));
            require(!mount.getTarget().isEmpty(),
                    "mount: target is required, for example type=volume,source=data,target=/data");
            require(mount.getTarget().startsWith("/") && !parts(mount.getTarget()).contains("..")
                    && !place(mount.getTarget()).equals("/"),
                    "mount: the target " + quoted(mount.getTarget())
                            + " must be an absolute path in the container, and not /");
            require(targets.add(place(mount.getTarget())),
                    "mount: two have the target " + quoted(mount.getTarget()) + ": leave one of them out");
            checkKind(mount);
        }
    }

    private static void checkKind(Mount mount) throws InvalidSpecException {
        switch (mount.getType()) {
            case VOLUME, TYPE_UNSPECIFIED -> {
                requireOnly(mount, "volume", mount.hasBindOptions(), "bind", mount.hasTmpfsOptions(), "tmpfs");
                checkVolume(mount, mount.getVolumeOptions());
            }
            case BIND -> {
                requireOnly(mount, "bind", mount.hasVolumeOptions(), "volume", mount.hasTmpfsOptions(), "tmpfs");
                require(mount.getSource().startsWith("/"), "mount: the source " + quoted(mount.getSource())
                        + " of a bind must be an absolute path on the node");
                checkBind(mount, mount.getBindOptions());
            }
            case TMPFS -> {
                requireOnly(mount, "tmpfs", mount.hasVolumeOptions(), "volume", mount.hasBindOptions(), "bind");
                require(mount.getSource().isEmpty(), at(mount) + "a tmpfs has no source: leave it out");
                require(mount.getTmpfsOptions().getSizeBytes() >= 0, at(mount) + "tmpfs-size "
                        + mount.getTmpfsOptions().getSizeBytes()
                        + " is not possible: use a size in bytes, 0 = no limit");
                require(mount.getTmpfsOptions().getMode() >= 0 && mount.getTmpfsOptions().getMode() <= MAX_MODE,
                        at(mount) + "tmpfs-mode must be a file mode such as 1777");
            }
            case UNRECOGNIZED -> throw new InvalidSpecException(
                    at(mount) + "the type is not known to this manager: use VOLUME, BIND or TMPFS");
        }
    }

    private static void requireOnly(Mount mount, String type, boolean some, String ofSome, boolean others,
            String ofOthers) throws InvalidSpecException {
        require(!some && !others, at(mount) + "cannot mix '" + (some ? ofSome : ofOthers)
                + "-*' options with mount type '" + type + "'");
    }

    private static void checkVolume(Mount mount, VolumeOptions options) throws InvalidSpecException {
        boolean named = !mount.getSource().isEmpty();
        require(!named || VOLUME.matcher(mount.getSource()).matches(), "mount: the volume name "
                + quoted(mount.getSource())
                + " is not possible: use at least two of the characters a-z, A-Z, 0-9, '_', '.'"
                + " and '-'" + (mount.getSource().startsWith("/") ? ", or type=bind for a folder of the node" : ""));
        require(named || !mount.getReadOnly(),
                at(mount) + "a volume without a source is always empty: it can't be read-only");
        require(named || options.getSubpath().isEmpty(), at(mount) + "volume-subpath needs a source");
        require(!options.getSubpath().startsWith("/") && !parts(options.getSubpath()).contains(".."),
                at(mount) + "volume-subpath " + quoted(options.getSubpath())
                        + " must be a path within the volume, without a / at its begin");
        checkLabels("volume-label", options.getLabelsList());
        checkLabels("volume-opt", options.getDriverConfig().getOptionsList());
        checkText("volume-driver", List.of(options.getDriverConfig().getName()));
    }

    private static void checkBind(Mount mount, BindOptions options) throws InvalidSpecException {
        require(options.getPropagation() != BindOptions.Propagation.UNRECOGNIZED,
                at(mount) + "bind-propagation is not known to this manager");
        boolean some = options.getReadOnlyNonRecursive();
        boolean all = options.getReadOnlyForceRecursive();
        require(mount.getReadOnly() || !(some || all),
                at(mount) + "bind-recursive=" + (all ? "readonly" : "writable") + " needs readonly");
        require(!(all && (some || options.getNonRecursive())),
                at(mount) + "bind-recursive has only one value at a time");
        require(!all || options.getPropagation() == BindOptions.Propagation.RPRIVATE
                || options.getPropagation() == BindOptions.Propagation.PROPAGATION_UNSPECIFIED,
                at(mount) + "bind-recursive=readonly needs bind-propagation=rprivate");
    }

    private static String at(Mount mount) {
        return "mount " + quoted(mount.getTarget()) + ": ";
    }

    /** However many slashes it is written with. */
    private static String place(String target) {
        return "/" + parts(target).stream().collect(Collectors.joining("/"));
    }

    private static List<String> parts(String path) {
        return Stream.of(path.split("/", -1)).filter(part -> !part.isEmpty() && !part.equals(".")).toList();
    }
}

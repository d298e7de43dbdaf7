package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;

import dev.mure.v1.BindOptions;
import dev.mure.v1.Mount;
import dev.mure.v1.TmpfsOptions;
import dev.mure.v1.VolumeOptions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Validates a container's mounts, to catch the errors that an engine would report only when a task is created. */
final class MountValidation {

    /** The engine's rule for volume names. */
    private static final Pattern VOLUME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}");
    private static final int MAX_MODE = 0b111_111_111_111;

    private MountValidation() {}

    static void check(List<Mount> mounts, ProblemCollector all) {
        all.atMost(mounts.size(), SpecLimits.MOUNTS);
        Set<String> targets = new HashSet<>();
        for (Mount mount : mounts) {
            String target = mount.getTarget();
            ProblemCollector check = all.entry(target);
            if (check.texts(List.of(mount.getSource(), target, mount.getVolumeOptions().getSubpath()))
                    && check.require(!target.isEmpty(), "target is required, for example "
                            + check.term("type=volume,source=data,target=/data", "data:/data"))) {
                check.require(target.startsWith("/") && !parts(target).contains("..") && !place(target).equals("/"),
                        "the target " + quoted(target) + " must be an absolute path in the container, and not /");
                check.require(targets.add(place(target)),
                        "two have the target " + quoted(target) + ": leave one of them out");
                checkKind(mount, check);
            }
        }
    }

    private static void checkKind(Mount mount, ProblemCollector check) {
        ProblemCollector options = about(mount, check);
        switch (mount.getType()) {
            case VOLUME, TYPE_UNSPECIFIED -> {
                refuseOptions(mount.hasBindOptions(), "bind", "volume", options);
                refuseOptions(mount.hasTmpfsOptions(), "tmpfs", "volume", options);
                checkVolume(mount, check);
            }
            case BIND -> {
                refuseOptions(mount.hasVolumeOptions(), "volume", "bind", options);
                refuseOptions(mount.hasTmpfsOptions(), "tmpfs", "bind", options);
                check.require(mount.getSource().startsWith("/"), "the source " + quoted(mount.getSource())
                        + " of a bind must be an absolute path on the node");
                checkBind(mount, options);
            }
            case TMPFS -> {
                refuseOptions(mount.hasVolumeOptions(), "volume", "tmpfs", options);
                refuseOptions(mount.hasBindOptions(), "bind", "tmpfs", options);
                checkTmpfs(mount, options);
            }
            case UNRECOGNIZED -> options.fail("the type is not known to this manager: use VOLUME, BIND or TMPFS");
        }
    }

    private static void refuseOptions(boolean given, String theirType, String type, ProblemCollector check) {
        check.require(!given,
                "cannot mix '" + theirType + check.term("-*", "") + "' options with mount type '" + type + "'");
    }

    private static void checkTmpfs(Mount mount, ProblemCollector check) {
        TmpfsOptions options = mount.getTmpfsOptions();
        check.require(mount.getSource().isEmpty(), "a tmpfs has no source: leave it out");
        check.require(options.getSizeBytes() >= 0, check.term("tmpfs-size ", "size ") + options.getSizeBytes()
                + " is not possible: use a size in bytes, 0 = no limit");
        check.require(options.getMode() >= 0 && options.getMode() <= MAX_MODE,
                check.term("tmpfs-mode", "mode") + " must be a file mode such as " + check.term("1777", "01777"));
    }

    private static void checkVolume(Mount mount, ProblemCollector check) {
        VolumeOptions options = mount.getVolumeOptions();
        String source = mount.getSource();
        boolean named = !source.isEmpty();
        check.require(!named || VOLUME.matcher(source).matches(), "the volume name " + quoted(source)
                + " is not possible: use at least two of the characters a-z, A-Z, 0-9, '_', '.' and '-'"
                + (source.startsWith("/") ? check.term(", or type=bind for a directory of the node", "") : ""));
        ProblemCollector about = about(mount, check);
        String subpath = check.term("volume-subpath", "volume.subpath");
        about.require(named || !mount.getReadOnly(),
                "a volume without a source is always empty: it can't be read-only");
        about.require(named || options.getSubpath().isEmpty(), subpath + " needs a source");
        about.require(!options.getSubpath().startsWith("/") && !parts(options.getSubpath()).contains(".."),
                subpath + ' '
                        + quoted(options.getSubpath()) + " must be a path within the volume, without a / at its begin");
        check.named("volume-label").labels(options.getLabelsList());
        check.named("volume-opt").labels(options.getDriverConfig().getOptionsList());
        check.named("volume-driver").texts(List.of(options.getDriverConfig().getName()));
    }

    private static void checkBind(Mount mount, ProblemCollector check) {
        BindOptions options = mount.getBindOptions();
        check.require(options.getPropagation() != BindOptions.Propagation.UNRECOGNIZED,
                "bind-propagation is not known to this manager");
        boolean some = options.getReadOnlyNonRecursive();
        boolean all = options.getReadOnlyForceRecursive();
        String recursive = check.term("bind-recursive=", "bind.recursive: ");
        check.require(mount.getReadOnly() || !(some || all),
                recursive + (all ? "readonly" : "writable") + " needs " + check.term("readonly", "read_only: true"));
        check.require(!(all && (some || options.getNonRecursive())),
                check.term("bind-recursive", "bind.recursive") + " has only one value at a time");
        check.require(!all || options.getPropagation() == BindOptions.Propagation.RPRIVATE
                || options.getPropagation() == BindOptions.Propagation.PROPAGATION_UNSPECIFIED,
                recursive + "readonly needs " + check.term("bind-propagation=", "bind.propagation: ") + "rprivate");
    }

    private static ProblemCollector about(Mount mount, ProblemCollector check) {
        return check.named("mount " + quoted(mount.getTarget()));
    }

    /** Normalizes a target, ignoring redundant slashes and {@code .} segments. */
    private static String place(String target) {
        return "/" + parts(target).stream().collect(Collectors.joining("/"));
    }

    private static List<String> parts(String path) {
        return Stream.of(path.split("/", -1)).filter(part -> !part.isEmpty() && !part.equals(".")).toList();
    }
}

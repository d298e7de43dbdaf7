package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.BindOptions;
import dev.mure.v1.Mount;
import dev.mure.v1.TmpfsOptions;
import dev.mure.v1.VolumeOptions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Validates a container's mounts, to catch the errors that an engine would report only when a task is created. */
final class MountValidation {

    /** The engine's rule for volume names. */
    private static final Pattern VOLUME_NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}");
    private static final int MAX_MODE = 0b111_111_111_111;

    private MountValidation() {}

    static void check(List<Mount> mounts, ProblemCollector all) {
        all.requireAtMost(mounts.size(), SpecLimits.MOUNTS);
        Set<String> targets = new HashSet<>();
        for (Mount mount : mounts) {
            String target = mount.getTarget();
            ProblemCollector problems = all.entry(target);
            if (problems.checkNoNul(List.of(mount.getSource(), target, mount.getVolumeOptions().getSubpath()))
                    && problems.require(!target.isEmpty(), "target is required, for example "
                            + problems.spelling("type=volume,source=data,target=/data", "data:/data"))) {
                String path = ContainerPaths.normalize(target);
                problems.warnIf(segments(target).contains(".."),
                        "the target " + quote(target) + " means " + quote(path));
                problems.require(target.startsWith("/") && !path.equals("/"),
                        "the target " + quote(target) + " must be an absolute path in the container, and not /");
                problems.require(targets.add(path),
                        "two mounts have the target " + quote(target) + ": leave one of them out");
                checkType(mount, problems);
            }
        }
    }

    private static void checkType(Mount mount, ProblemCollector problems) {
        ProblemCollector options = forMount(mount, problems);
        switch (mount.getType()) {
            case VOLUME, TYPE_UNSPECIFIED -> {
                rejectOptions(mount.hasBindOptions(), "bind", "volume", options);
                rejectOptions(mount.hasTmpfsOptions(), "tmpfs", "volume", options);
                checkVolume(mount, problems);
            }
            case BIND -> {
                rejectOptions(mount.hasVolumeOptions(), "volume", "bind", options);
                rejectOptions(mount.hasTmpfsOptions(), "tmpfs", "bind", options);
                problems.require(mount.getSource().startsWith("/"), "the source " + quote(mount.getSource())
                        + " of a bind must be an absolute path on the node");
                checkBind(mount, options);
            }
            case TMPFS -> {
                rejectOptions(mount.hasVolumeOptions(), "volume", "tmpfs", options);
                rejectOptions(mount.hasBindOptions(), "bind", "tmpfs", options);
                checkTmpfs(mount, options);
            }
            case UNRECOGNIZED -> options.fail("the type is not known to this manager: use VOLUME, BIND or TMPFS");
        }
    }

    private static void rejectOptions(boolean present, String optionsType, String type, ProblemCollector problems) {
        problems.require(!present,
                "cannot mix '" + optionsType + problems.spelling("-*", "") + "' options with mount type '" + type
                        + "'");
    }

    private static void checkTmpfs(Mount mount, ProblemCollector problems) {
        TmpfsOptions options = mount.getTmpfsOptions();
        problems.require(mount.getSource().isEmpty(), "a tmpfs has no source: leave it out");
        problems.require(options.getSizeBytes() >= 0, problems.spelling("tmpfs-size ", "size ") + options.getSizeBytes()
                + " is invalid: use a size in bytes, 0 = no limit");
        problems.require(options.getMode() >= 0 && options.getMode() <= MAX_MODE,
                problems.spelling("tmpfs-mode", "mode") + " must be a file mode such as "
                        + problems.spelling("1777", "01777"));
    }

    private static void checkVolume(Mount mount, ProblemCollector problems) {
        VolumeOptions options = mount.getVolumeOptions();
        String source = mount.getSource();
        boolean named = !source.isEmpty();
        problems.require(!named || VOLUME_NAME.matcher(source).matches(), "the volume name " + quote(source)
                + " is invalid: use at least two of the characters a-z, A-Z, 0-9, '_', '.' and '-'"
                + (source.startsWith("/") ? problems.spelling(", or type=bind for a directory of the node", "") : ""));
        ProblemCollector mountProblems = forMount(mount, problems);
        String subpath = problems.spelling("volume-subpath", "volume.subpath");
        mountProblems.require(named || !mount.getReadOnly(),
                "a volume without a source is always empty: it can't be read-only");
        mountProblems.require(named || options.getSubpath().isEmpty(), subpath + " needs a source");
        mountProblems.require(!options.getSubpath().startsWith("/") && !segments(options.getSubpath()).contains(".."),
                subpath + ' '
                        + quote(options.getSubpath()) + " must be a path within the volume, without a leading /");
        problems.withSubject("volume-label").checkLabels(options.getLabelsList());
        problems.withSubject("volume-opt").checkLabels(options.getDriverConfig().getOptionsList());
        problems.withSubject("volume-driver").checkNoNul(List.of(options.getDriverConfig().getName()));
    }

    private static void checkBind(Mount mount, ProblemCollector problems) {
        BindOptions options = mount.getBindOptions();
        problems.require(options.getPropagation() != BindOptions.Propagation.UNRECOGNIZED,
                "bind-propagation is not known to this manager");
        boolean topLevelOnly = options.getReadOnlyNonRecursive();
        boolean all = options.getReadOnlyForceRecursive();
        String recursive = problems.spelling("bind-recursive=", "bind.recursive: ");
        problems.require(mount.getReadOnly() || !(topLevelOnly || all),
                recursive + (all ? "readonly" : "writable") + " needs "
                        + problems.spelling("readonly", "read_only: true"));
        problems.require(!(all && (topLevelOnly || options.getNonRecursive())),
                problems.spelling("bind-recursive", "bind.recursive") + " has only one value at a time");
        problems.require(!all || options.getPropagation() == BindOptions.Propagation.RPRIVATE
                || options.getPropagation() == BindOptions.Propagation.PROPAGATION_UNSPECIFIED,
                recursive + "readonly needs " + problems.spelling("bind-propagation=", "bind.propagation: ")
                        + "rprivate");
    }

    private static ProblemCollector forMount(Mount mount, ProblemCollector problems) {
        return problems.withSubject("mount " + quote(mount.getTarget()));
    }

    private static List<String> segments(String path) {
        return Stream.of(path.split("/", -1)).filter(segment -> !segment.isEmpty() && !segment.equals(".")).toList();
    }
}

package dev.mure.manager.operations.service;

import dev.mure.docker.StackLabel;
import dev.mure.docker.text.NameSuggestion;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Warns about paths at which tasks get an anonymous volume, which starts empty with each task and is deleted with the
 * task.
 */
public final class AnonymousVolumes {

    /** The syntax in which a warning suggests adding a mount. */
    private enum Syntax {
        CREATE, UPDATE, COMPOSE_FILE
    }

    private static final String RISK = "every new task starts with an empty anonymous volume there, which is deleted"
            + " with the task. ";

    private final ServiceSpec spec;
    private final Syntax syntax;

    private AnonymousVolumes(ServiceSpec spec, Syntax syntax) {
        this.spec = spec;
        this.syntax = StackLabel.stackOf(spec.getLabelsList()).isPresent() ? Syntax.COMPOSE_FILE : syntax;
    }

    /** Returns the warnings for a new service, one line per path. */
    public static List<String> onCreate(ServiceSpec spec, ImageDetails image) {
        return new AnonymousVolumes(spec, Syntax.CREATE).warnings(image);
    }

    /** Returns the warnings for an updated service, one line per path. */
    public static List<String> onUpdate(ServiceSpec spec, ImageDetails image) {
        return new AnonymousVolumes(spec, Syntax.UPDATE).warnings(image);
    }

    private List<String> warnings(ImageDetails image) {
        List<Mount> mounts = spec.getTask().getContainer().getMountsList();
        List<String> warnings = new ArrayList<>();
        for (Mount mount : mounts) {
            if (isAnonymous(mount)) {
                warnings.add("the volume at " + target(mount) + " has no name: " + RISK + advice(target(mount)));
            }
        }
        List<String> declared = image.getVolumesList().stream().map(AnonymousVolumes::normalize).distinct().toList();
        Set<String> mounted = mounts.stream().map(AnonymousVolumes::target).collect(Collectors.toSet());
        List<Mount> candidates = mounts.stream()
                .filter(mount -> mount.getType() != Mount.Type.TMPFS && !isAnonymous(mount) && !mount.getReadOnly()
                        && !declared.contains(target(mount)))
                .toList();
        for (String path : declared) {
            if (!mounted.contains(path)) {
                warnings.add("the image declares VOLUME " + path + ", and nothing is mounted at that path: " + RISK
                        + misplacedMountHint(path, candidates).orElseGet(() -> advice(path)));
            }
        }
        return warnings;
    }

    private static boolean isAnonymous(Mount mount) {
        return mount.getType() != Mount.Type.BIND && mount.getType() != Mount.Type.TMPFS && mount.getSource().isEmpty();
    }

    /**
     * Suggests a mount that was probably intended for the path: one with a typo in its target, or one on a parent
     * directory, where the anonymous volume shadows it.
     */
    private Optional<String> misplacedMountHint(String path, List<Mount> mounts) {
        String typo = NameSuggestion.of(path, mounts.stream().map(AnonymousVolumes::target).toList());
        return mounts.stream()
                .filter(mount -> target(mount).equals(typo) || path.startsWith(target(mount) + '/'))
                .findFirst()
                .map(mount -> mount.getSource() + " is mounted at " + target(mount) + ": did you mean " + path
                        + "? Otherwise, " + mountInstruction(path));
    }

    private String advice(String path) {
        return "To keep the data, " + mountInstruction(path);
    }

    private String mountInstruction(String path) {
        // A stack prefixes the names of its volumes with its own name.
        String prefix =
                StackLabel.stackOf(spec.getLabelsList()).map(stack -> stack + '_').filter(spec.getName()::startsWith)
                        .orElse("");
        String name = spec.getName().substring(prefix.length()) + '-'
                + path.substring(path.lastIndexOf('/') + 1).replaceAll("[^\\w.-]", "-");
        boolean multipleReplicas = spec.getReplicated().getReplicas() > 1;
        return switch (syntax) {
            case COMPOSE_FILE -> "add \"" + name + ':' + path + "\" to the service's volumes and declare " + name
                    + " under the top-level volumes"
                    + (multipleReplicas ? ", with name: \"" + prefix + name + "-{{.Task.Slot}}\"" : "");
            case CREATE, UPDATE -> "use " + (syntax == Syntax.CREATE ? "--mount " : "--mount-add ") + ShellQuoting
                    .quote("type=volume,source=" + name + (multipleReplicas ? "-{{.Task.Slot}}" : "") + ",target="
                            + path);
        };
    }

    private static String target(Mount mount) {
        return normalize(mount.getTarget());
    }

    /** Removes duplicate and trailing slashes, as engines do before comparing paths. */
    private static String normalize(String path) {
        return Arrays.stream(path.split("/", -1))
                .filter(part -> !part.isEmpty() && !part.equals("."))
                .collect(Collectors.joining("/", "/", ""));
    }
}

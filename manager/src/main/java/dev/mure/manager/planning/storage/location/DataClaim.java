package dev.mure.manager.planning.storage.location;

import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.TaskSpec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;

/** Data on a node that outlives the task using it: a named volume, or a writable path with everything below it. */
public sealed interface DataClaim {

    /** True if a write to one claim can change the other. */
    boolean overlaps(DataClaim other);

    /** Returns, for example, {@code volume pg} or {@code /srv/db}. */
    String describe();

    /** A named volume. */
    record Volume(String name) implements DataClaim {
        @Override
        public boolean overlaps(DataClaim other) {
            return equals(other);
        }

        @Override
        public String describe() {
            return "volume " + name;
        }
    }

    /** A path on the node. Managers can't resolve symbolic links, so paths are compared as written. */
    record HostPath(List<String> segments) implements DataClaim {

        static HostPath of(String path) {
            Deque<String> segments = new ArrayDeque<>();
            for (String segment : path.split("/", -1)) {
                if (segment.equals("..")) {
                    segments.pollLast();
                } else if (!segment.isEmpty() && !segment.equals(".")) {
                    segments.addLast(segment);
                }
            }
            return new HostPath(List.copyOf(segments));
        }

        @Override
        public boolean overlaps(DataClaim other) {
            if (!(other instanceof HostPath(List<String> others))) {
                return false;
            }
            int common = Math.min(segments.size(), others.size());
            return segments.subList(0, common).equals(others.subList(0, common));
        }

        @Override
        public String describe() {
            return "/" + String.join("/", segments);
        }
    }

    /**
     * Returns the claims of a spec's mounts.
     *
     * @param expand expands the templates in a mount source
     */
    static List<DataClaim> of(TaskSpec spec, UnaryOperator<String> expand) {
        List<DataClaim> claims = new ArrayList<>();
        for (Mount mount : spec.getContainer().getMountsList()) {
            if (mount.getType() == Mount.Type.BIND && !mount.getReadOnly()) {
                claims.add(HostPath.of(expand.apply(mount.getSource())));
            } else if (mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty()) {
                claims.add(new Volume(expand.apply(mount.getSource())));
                // The local driver's options can make a volume an alias of a directory or a device.
                mount.getVolumeOptions().getDriverConfig().getOptionsList().stream()
                        .filter(option -> !mount.getReadOnly() && isLocalDevice(option))
                        .forEach(device -> claims.add(HostPath.of(expand.apply(device.getValue()))));
            }
        }
        return claims;
    }

    private static boolean isLocalDevice(Label option) {
        return option.getKey().equals("device") && option.getValue().startsWith("/")
                && !option.getValue().startsWith("//");
    }
}

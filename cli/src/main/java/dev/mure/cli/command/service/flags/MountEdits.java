package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.v1.Mount;
import java.util.ArrayList;
import java.util.List;

/** Applies flag changes to mounts. Targets are unique: an added mount replaces the one with the same target. */
final class MountEdits implements ListFlags.Rule<Mount> {

    /**
     * Returns the changed mounts.
     *
     * @param removed the targets of the mounts to remove
     */
    @Override
    public List<Mount> change(List<Mount> mounts, List<String> removed, List<String> added, String removeFlag,
            String addFlag, CliEnvironment environment) {
        List<Mount> result = new ArrayList<>(mounts);
        for (String target : removed) {
            int index = indexOf(target, result);
            if (index >= 0) {
                result.remove(index);
            }
        }
        List<Mount> addedMounts = new ArrayList<>();
        for (String text : added) {
            Mount mount = MountParser.parse(addFlag, text);
            if (indexOf(mount.getTarget(), addedMounts) >= 0) {
                throw new CliUsageException("duplicate mount target " + mount.getTarget() + " in " + addFlag);
            }
            addedMounts.add(mount);
            int index = indexOf(mount.getTarget(), result);
            if (index >= 0) {
                result.set(index, mount);
            } else {
                result.add(mount);
            }
        }
        return result;
    }

    @Override
    public boolean matchesAny(List<Mount> mounts, String removed, String removeFlag) {
        return indexOf(removed, mounts) >= 0;
    }

    @Override
    public List<String> names(List<Mount> mounts) {
        List<String> targets = new ArrayList<>();
        for (Mount mount : mounts) {
            targets.add(mount.getTarget());
        }
        return targets;
    }

    private static int indexOf(String target, List<Mount> mounts) {
        for (int i = 0; i < mounts.size(); i++) {
            if (stripTrailingSlash(mounts.get(i).getTarget()).equals(stripTrailingSlash(target))) {
                return i;
            }
        }
        return -1;
    }

    private static String stripTrailingSlash(String target) {
        return target.length() > 1 && target.endsWith("/") ? target.substring(0, target.length() - 1) : target;
    }
}

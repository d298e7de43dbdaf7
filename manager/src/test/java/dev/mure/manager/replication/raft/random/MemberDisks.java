package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.FillableDisk;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Gives each member's data directory its own file system, if this process may mount one. */
final class MemberDisks implements AutoCloseable {

    private final Map<Path, FillableDisk> disks = new ConcurrentHashMap<>();

    /** Mounts the disk of a new member, and returns its settings. */
    RaftSettings mount(RaftSettings settings) {
        if (FillableDisk.IS_SUPPORTED) {
            disks.put(settings.dataDir(), FillableDisk.mount(settings.dataDir()));
        }
        return settings;
    }

    FillableDisk of(RaftSettings settings) {
        return Objects.requireNonNull(disks.get(settings.dataDir()));
    }

    @Override
    public void close() {
        disks.values().forEach(FillableDisk::close);
    }
}

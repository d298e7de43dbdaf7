package dev.mure.manager.replication.raft.workarounds;

import java.lang.reflect.Field;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;

/**
 * Detects that Ratis is loading a received snapshot. Ratis marks the load as done only after the state machine has
 * returned, and has no API for that mark, so this class reads it by reflection.
 */
public final class SnapshotReload {

    private SnapshotReload() {}

    /** A load starts only under the division's monitor, so false stays valid while the caller holds that monitor. */
    public static boolean isInProgress(RaftServer.Division division) {
        Supplier<?> updater = (Supplier<?>) read(read(division, "state"), "stateMachineUpdater");
        Enum<?> state = (Enum<?>) read(updater.get(), "state");
        return state.name().equals("RELOAD");
    }

    private static Object read(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported", e);
        }
    }
}

package dev.mure.agent.volumes;

import dev.mure.v1.VolumeOrder;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets the streams of a backup group wait for each other. The members are the volumes whose orders stand, so the others
 * go on without one whose attempt has failed.
 */
final class GroupBarriers {

    private static final long CHECK_INTERVAL_MILLIS = 200;

    /** The points at which a volume waits for the others, in their order. */
    enum Stage {
        /** Its mirror is nearly current, so that no dump gets old while another volume is being copied. */
        COPIED,
        /** Its {@code before} command has run. */
        PREPARED
    }

    private final VolumeDirectories volumes;

    // Guarded by this. The keys are the ids of orders.
    private List<VolumeOrder> orders = List.of();
    /** Never lowered, because a restarted reader must not wait for one that is further. */
    private final Map<String, Stage> reached = new HashMap<>();
    private final Map<String, Waiter> waiters = new HashMap<>();

    /** A stream that waits for the pause. */
    private static final class Waiter {
        Optional<SharedPause> pause = Optional.empty();
    }

    GroupBarriers(VolumeDirectories volumes) {
        this.volumes = volumes;
    }

    /** Replaces the {@code serve} orders. Does not block. */
    synchronized void apply(List<VolumeOrder> latest) {
        orders = latest;
        reached.keySet().retainAll(latest.stream().map(VolumeOrder::getId).toList());
        notifyAll();
    }

    /** Waits until every volume of the order's group has reached the stage. */
    synchronized void await(VolumeOrder order, Stage stage, ToolProcess.Check check)
            throws IOException, InterruptedException {
        reach(order, stage);
        while (!others(order).stream().allMatch(other -> hasReached(other, stage))) {
            check.run();
            wait(CHECK_INTERVAL_MILLIS);
        }
    }

    /** Waits until every volume of the order's group asks for the pause, which the caller must then release. */
    synchronized SharedPause awaitPause(VolumeOrder order, ToolProcess.Check check)
            throws IOException, InterruptedException {
        reach(order, Stage.PREPARED);
        Waiter waiter = new Waiter();
        waiters.put(order.getId(), waiter);
        try {
            while (waiter.pause.isEmpty()) {
                check.run();
                if (!waiter.equals(waiters.get(order.getId()))) {
                    throw VolumeException.retryable("a later stream reads volume " + order.getVolume());
                }
                if (!startPause(order)) {
                    wait(CHECK_INTERVAL_MILLIS);
                }
            }
            return waiter.pause.get();
        } catch (InterruptedException e) {
            waiter.pause.ifPresent(SharedPause::release);
            throw e;
        } finally {
            waiters.remove(order.getId(), waiter);
        }
    }

    /** Returns false if a member is missing. */
    private boolean startPause(VolumeOrder order) {
        List<VolumeOrder> members = Stream.concat(Stream.of(order), others(order).stream()).toList();
        if (!members.stream().allMatch(member -> waiters.containsKey(member.getId()))) {
            return false;
        }
        Optional<SharedPause> pause = Optional.of(SharedPause.start(volumes, members));
        for (VolumeOrder member : members) {
            Objects.requireNonNull(waiters.remove(member.getId())).pause = pause;
        }
        notifyAll();
        return true;
    }

    private void reach(VolumeOrder order, Stage stage) {
        if (!hasReached(order, stage)) {
            reached.put(order.getId(), stage);
            notifyAll();
        }
    }

    private boolean hasReached(VolumeOrder order, Stage stage) {
        Stage last = reached.get(order.getId());
        return last != null && last.compareTo(stage) >= 0;
    }

    private List<VolumeOrder> others(VolumeOrder order) {
        String group = order.getServe().getGroupId();
        return orders.stream().filter(other -> !group.isEmpty() && other.getServe().getGroupId().equals(group)
                && !other.getVolume().equals(order.getVolume())).toList();
    }
}

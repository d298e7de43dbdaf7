package dev.mure.manager.simulator;

import dev.mure.v1.Mount;
import dev.mure.v1.Task;
import java.util.HashMap;
import java.util.Map;

/** Checks that two processes never run on the same data of an exclusive mount, whatever the managers believe. */
final class WriterInvariant {

    private WriterInvariant() {}

    /** Directories are on shared storage. A user who removes a node vouches that it is switched off. */
    static void check(Simulation simulation) {
        Map<String, Task> writers = new HashMap<>();
        for (SimulatedAgent agent : simulation.agents()) {
            for (SimulatedContainer container : agent.containers()) {
                if (container.isAlive() && simulation.log().state().node(agent.nodeId()).isPresent()) {
                    Mount mount = container.spec.getContainer().getMounts(0);
                    Task other = writers.put(
                            mount.getSource() + (mount.getType() == Mount.Type.BIND ? "" : agent.nodeId()),
                            container.task);
                    Invariant.EXCLUSIVE_MOUNT.check(other == null, "two processes write the same data", container.task,
                            String.valueOf(other));
                }
            }
        }
    }
}

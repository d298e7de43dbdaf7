package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.client.MureClient;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.internal.LoopDisk;
import java.nio.file.Path;
import java.util.List;

/** The ways in which a manager's disk fails. Each ends with the disk repaired and the manager started. */
enum DiskFault {
    HANG {
        @Override
        void inject(ClusterHarness cluster, ManagerNode manager) {
            LoopDisk disk = cluster.fileSystem(manager.name());
            disk.hang();
            try {
                // The others carry on, under a new leader if necessary.
                List<Path> others = cluster.managers().stream().filter(other -> !other.name().equals(manager.name()))
                        .map(ManagerNode::socket).toList();
                MureClient client = MureClient.local(others);
                String name = "while-hung-" + System.nanoTime();
                CommandWaits.awaiting("a write succeeds").ignoreExceptions().until(() -> {
                    if (client.services().stream().noneMatch(service -> service.getSpec().getName().equals(name))) {
                        client.create(Specs.service(name, "steered:1", 0));
                    }
                    return true;
                });
                client.remove(name);
            } finally {
                disk.resume();
            }
            if (!manager.process().isAlive()) {
                manager.process().start();
            }
        }
    },
    IO_ERRORS {
        @Override
        void inject(ClusterHarness cluster, ManagerNode manager) {
            // Paused, so that the disk fails in the step that the caller has seen, not in a later one.
            manager.process().pause();
            cluster.fileSystem(manager.name()).fail();
            manager.process().resume();
            try {
                assertThat(manager.process().awaitExit()).as("exit code with a failing disk").isNotZero();
            } finally {
                // Otherwise every later test of the class would wait for its timeout.
                if (manager.process().isAlive()) {
                    manager.kill();
                }
                cluster.fileSystem(manager.name()).remount();
            }
            manager.process().start();
        }
    },
    POWER_CUT {
        @Override
        void inject(ClusterHarness cluster, ManagerNode manager) {
            cutPower(cluster, List.of(manager));
        }
    };

    abstract void inject(ClusterHarness cluster, ManagerNode manager);

    /** Stops the managers first, so that none of them sees an error or another's end. */
    static void cutPower(ClusterHarness cluster, List<ManagerNode> managers) {
        managers.forEach(manager -> manager.process().pause());
        managers.forEach(manager -> cluster.fileSystem(manager.name()).fail());
        managers.forEach(ManagerNode::kill);
        managers.forEach(manager -> cluster.fileSystem(manager.name()).remount());
        managers.forEach(manager -> manager.process().start());
    }
}

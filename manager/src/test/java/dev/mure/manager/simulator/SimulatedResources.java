package dev.mure.manager.simulator;

import dev.mure.v1.Label;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Random;

/**
 * Generates node capacities and task requirements. In every other history, tasks have no requirements. Uses its own
 * random source, so that those histories do not depend on it.
 */
final class SimulatedResources {

    private static final long CPU = 1_000_000_000L;
    private static final long MEMORY = 64L << 20;
    private static final int FIRST_PORT = 8_000;
    private static final String DEVICE = "/dev/kvm";

    private final Random random;
    private final boolean scarce;

    private final boolean diverse;

    /** @param diverse true if nodes also differ in platforms and devices, and services spread or limit their replicas */
    SimulatedResources(long seed, boolean diverse) {
        this.diverse = diverse;
        scarce = seed % 2 != 0;
        random = new Random(~seed);
    }

    /** Returns the description of a joining node. Called once per node, because capacities never change. */
    NodeDescription describeNode(String hostname) {
        NodeDescription.Builder description = NodeDescription.newBuilder().setHostname(hostname);
        if (scarce) {
            description.setNanoCpus((1 + random.nextInt(4)) * CPU).setMemoryBytes((1 + random.nextInt(8)) * MEMORY);
        }
        if (diverse) {
            description.setOs("linux").setArchitecture(randomArchitecture()).getDevicesBuilder()
                    .addAllDevices(random.nextInt(3) > 0 ? List.of(DEVICE) : List.of());
        }
        return description.build();
    }

    /** Returns the labels for a node update, which are usually the current ones. */
    List<Label> labels(List<Label> current) {
        if (!(scarce || diverse) || random.nextInt(3) > 0) {
            return current;
        }
        return switch (random.nextInt(3)) {
            case 0 -> List.of();
            case 1 -> List.of(zone("a"));
            default -> List.of(zone("b"));
        };
    }

    private static Label zone(String name) {
        return Label.newBuilder().setKey("zone").setValue(name).build();
    }

    /** True if an update should keep the image and change only the requirements. */
    boolean shouldKeepImage() {
        return (scarce || diverse) && random.nextInt(4) == 0;
    }

    /** Sets random requirements for a new service. */
    void randomize(TaskSpec.Builder spec) {
        if (scarce) {
            randomizeReservations(spec);
            randomizePorts(spec);
            randomizePlacement(spec);
        }
        if (diverse && random.nextInt(3) == 0) {
            randomizeNodes(spec);
        }
    }

    /** Randomly spreads or limits the replicas of a new service. */
    void randomizeDistribution(Service.Builder service, TaskSpec.Builder spec) {
        if (!diverse || !service.hasReplicated()) {
            return;
        }
        if (random.nextInt(3) == 0) {
            spec.getPlacementBuilder().setMaxReplicas(1 + random.nextInt(2));
        }
        if (random.nextInt(3) == 0) {
            spec.getPlacementBuilder().addPreferencesBuilder().getSpreadBuilder()
                    .setSpreadDescriptor("node.labels.zone");
        }
    }

    /** Selects nodes by a constraint, a platform or a device. */
    private void randomizeNodes(TaskSpec.Builder spec) {
        spec.getContainerBuilder().clearDevices();
        randomizePlacement(spec);
        switch (random.nextInt(4)) {
            case 0 -> spec.getPlacementBuilder().addPlatformsBuilder().setOs("linux")
                    .setArchitecture(randomArchitecture());
            case 1 -> spec.getContainerBuilder().addDevicesBuilder().setSource(DEVICE).setTarget(DEVICE)
                    .setPermissions("rwm");
            default -> {}
        }
    }

    private String randomArchitecture() {
        return random.nextInt(3) == 0 ? "arm64" : "amd64";
    }

    /** Randomly changes one requirement in an update. */
    void mutate(TaskSpec.Builder spec) {
        if (diverse && random.nextInt(3) == 0) {
            randomizeNodes(spec);
        }
        if (!scarce) {
            return;
        }
        switch (random.nextInt(6)) {
            case 0 -> randomizeReservations(spec);
            case 1 -> randomizePorts(spec);
            case 2 -> randomizePlacement(spec);
            default -> {}
        }
    }

    private void randomizeReservations(TaskSpec.Builder spec) {
        spec.clearResources();
        if (random.nextInt(3) > 0) {
            spec.setResources(Resources.newBuilder()
                    .setReservations(ResourceAmounts.newBuilder()
                            .setNanoCpus(random.nextInt(5) * CPU / 2)
                            .setMemoryBytes(random.nextInt(4) * MEMORY)));
        }
    }

    private void randomizePorts(TaskSpec.Builder spec) {
        spec.clearPorts();
        if (random.nextInt(4) == 0) {
            spec.addPorts(PortConfig.newBuilder()
                    .setProtocol(PortConfig.Protocol.TCP)
                    .setMode(PortConfig.PublishMode.HOST)
                    .setTargetPort(80)
                    .setPublishedPort(random.nextInt(4) == 0 ? 0 : FIRST_PORT + random.nextInt(3)));
        }
    }

    void randomizePlacement(TaskSpec.Builder spec) {
        spec.getPlacementBuilder().clearConstraints().clearPlatforms().clearVolumesElsewhere();
        switch (random.nextInt(10)) {
            case 0 -> constrain(spec, "node.labels.zone==a");
            case 1 -> constrain(spec, "node.labels.zone!=a");
            case 2 -> constrain(spec, "node.labels.zone==b");
            case 3 -> constrain(spec, "node.hostname!=node1");
            case 4 -> constrain(spec, "node.id==node2");
            default -> {}
        }
    }

    private static void constrain(TaskSpec.Builder spec, String constraint) {
        spec.getPlacementBuilder().addConstraints(constraint);
    }
}

package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.replication.leader.ManagerLevel;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Which builds managers and agents run. In some histories they are of two levels, and are replaced by newer and older ones all the time,
 * while users ask for what only the newer ones do. Draws from a source of its own, so that the other histories do not depend on it.
 */
final class SimulatedBuilds {

    private static final int MANAGERS = 3;

    private final Random random;
    private final boolean mixed;
    private final int[] managers = new int[MANAGERS];
    private int leader;

    SimulatedBuilds(long seed) {
        random = new Random(seed * 31);
        mixed = seed % 5 == 2 || seed % 5 == 3;
        Arrays.setAll(managers, any -> anyLevel());
    }

    private int anyLevel() {
        return mixed && random.nextBoolean() ? FeatureLevel.FIRST : FeatureLevel.CURRENT;
    }

    /** Some manager is started with another build, and one that can read the log is elected. */
    void elect(ClusterState state) {
        managers[random.nextInt(MANAGERS)] = anyLevel();
        int[] able = IntStream.range(0, MANAGERS)
                .filter(manager -> managers[manager] >= state.featureLevel())
                .toArray();
        leader = able.length == 0 ? 0 : able[random.nextInt(able.length)];
        managers[leader] = Math.max(managers[leader], state.featureLevel());
    }

    /** What the others say to the leader; now and then one does not answer. */
    List<ManagerLevel> survey() {
        List<ManagerLevel> levels = new ArrayList<>();
        for (int i = 0; i < MANAGERS; i++) {
            if (i != leader) {
                levels.add(random.nextInt(10) == 0
                        ? ManagerLevel.unreachable("m" + i)
                        : ManagerLevel.of("m" + i, managers[i]));
            }
        }
        return levels;
    }

    /** Clients and followers keep what a leader does not know from it. */
    boolean reachesTheLeader(NewFields wanted) {
        return managers[leader] >= wanted.level();
    }

    /** Nobody who was there when the level rose has to stop. */
    void checkRise(ClusterState before, ClusterState after) {
        if (after.featureLevel() > before.featureLevel() && before.cluster().isPresent()) {
            assertThat(managers).as("levels of the managers").doesNotContain(FeatureLevel.FIRST);
        }
    }

    /** What an agent that was started again says of itself. */
    NodeDescription restarted(NodeDescription description) {
        return of(description, anyLevel());
    }

    /** What it says when all nodes were upgraded. */
    static NodeDescription upgraded(NodeDescription description) {
        return of(description, FeatureLevel.CURRENT);
    }

    private static NodeDescription of(NodeDescription description, int level) {
        return description.toBuilder()
                .setFeatureLevel(level)
                .setTrafficAddress(level == FeatureLevel.CURRENT ? description.getHostname() + ":7375" : "")
                .build();
    }

    /** A service may ask for what only newer agents do, and ask for it no more. */
    void ask(TaskSpec.Builder spec) {
        if (mixed && random.nextInt(3) == 0) {
            spec.getContainerBuilder().setReadOnly(random.nextBoolean());
        }
    }
}

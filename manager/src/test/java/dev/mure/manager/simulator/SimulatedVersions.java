package dev.mure.manager.simulator;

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
 * Simulates the versions that managers and agents run. Some histories mix two feature levels with continual upgrades
 * and downgrades, while users request features that only the newer level supports. Uses its own random source, so that
 * other histories do not depend on it.
 */
final class SimulatedVersions {

    private static final int MANAGERS = 3;
    private static final ScopedValue.Carrier NEW_FIELD = NewFields.pretendNew("mure.v1.ContainerSpec.oom_score_adj");

    private final Random random;
    private final boolean mixed;
    private final int[] managerLevels = new int[MANAGERS];
    private int leader;

    SimulatedVersions(long seed) {
        random = new Random(seed * 31);
        mixed = seed % 5 == 2 || seed % 5 == 3;
        Arrays.setAll(managerLevels, index -> randomLevel());
    }

    private int randomLevel() {
        return mixed && random.nextBoolean() ? FeatureLevel.MINIMUM : FeatureLevel.CURRENT;
    }

    /** Restarts a random manager with a random version, then elects one that can read the log. */
    void elect(ClusterState state) {
        managerLevels[random.nextInt(MANAGERS)] = randomLevel();
        int[] eligible = IntStream.range(0, MANAGERS)
                .filter(manager -> managerLevels[manager] >= state.featureLevel())
                .toArray();
        leader = eligible.length == 0 ? 0 : eligible[random.nextInt(eligible.length)];
        managerLevels[leader] = Math.max(managerLevels[leader], state.featureLevel());
    }

    /** Returns the levels that the other managers report to the leader. Occasionally one does not respond. */
    List<ManagerLevel> queryLevels() {
        List<ManagerLevel> levels = new ArrayList<>();
        for (int i = 0; i < MANAGERS; i++) {
            if (i != leader) {
                levels.add(random.nextInt(10) == 0
                        ? ManagerLevel.unreachable("m" + i)
                        : ManagerLevel.of("m" + i, managerLevels[i]));
            }
        }
        return levels;
    }

    /** True if the leader supports the fields. Clients and followers do not forward unsupported requests to it. */
    boolean isSupportedByLeader(NewFields fields) {
        return managerLevels[leader] >= fields.level();
    }

    /** Checks that raising the cluster's level does not force any current manager to stop. */
    void checkLevelIncrease(ClusterState before, ClusterState after) {
        if (after.featureLevel() > before.featureLevel() && before.cluster().isPresent()) {
            Invariant.FEATURE_LEVEL.check(Arrays.stream(managerLevels).allMatch(level -> level >= after.featureLevel()),
                    "the level rises beyond that of a manager", after.featureLevel());
        }
    }

    /** Returns the description of an agent that restarted with a random version. */
    NodeDescription restarted(NodeDescription description) {
        return withLevel(description, randomLevel());
    }

    /** Returns the description of an agent that runs the latest version. */
    static NodeDescription upgraded(NodeDescription description) {
        return withLevel(description, FeatureLevel.CURRENT);
    }

    private static NodeDescription withLevel(NodeDescription description, int level) {
        return description.toBuilder()
                .setFeatureLevel(level)
                .setTrafficAddress(description.getHostname() + ":7375")
                .build();
    }

    /** Runs a history as if the previous release lacked the field that {@link #randomize} sets. */
    static void withNewField(Runnable history) {
        NEW_FIELD.run(history);
    }

    /** Randomly sets or clears a field that only newer agents support. */
    void randomize(TaskSpec.Builder spec) {
        if (mixed && random.nextInt(3) == 0) {
            spec.getContainerBuilder().setOomScoreAdj(random.nextBoolean() ? 100 : 0);
        }
    }

    /** Checks a container that an agent is about to create. */
    static void checkAgent(NodeDescription agent, SimulatedContainer container) {
        if (agent.getFeatureLevel() < FeatureLevel.CURRENT) {
            Invariant.FEATURE_LEVEL.check(NewFields.of(container.spec).level() <= agent.getFeatureLevel(),
                    "a task is too new for its agent", container.task);
        }
    }
}

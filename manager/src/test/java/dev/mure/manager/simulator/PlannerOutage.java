package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.SkippablePlanner;
import java.util.List;

/** Injects a fault that leaders must survive: one skippable planner throws under every leader, until it is fixed. */
final class PlannerOutage {

    private String broken = "";
    private boolean active;

    void breakPlanner(String name) {
        broken = name;
        active = true;
    }

    void fix() {
        active = false;
    }

    boolean isActive() {
        return active;
    }

    /** Checks that containment hides no real bug from the simulator. */
    void checkOnlyInjected(List<String> skipped) {
        for (String name : skipped) {
            assertThat(name).as("skipped planner; the log has its exception").isEqualTo(broken);
        }
    }

    List<Planner> injectInto(List<Planner> planners) {
        return planners.stream().map(this::wrap).toList();
    }

    private Planner wrap(Planner planner) {
        if (!(planner instanceof SkippablePlanner skippable)) {
            return planner;
        }
        return new SkippablePlanner(skippable.name(), skippable.effect(), (state, changed, nowMillis) -> {
            if (active && skippable.name().equals(broken)) {
                throw new IllegalStateException("an injected bug");
            }
            return skippable.plan(state, changed, nowMillis);
        });
    }
}

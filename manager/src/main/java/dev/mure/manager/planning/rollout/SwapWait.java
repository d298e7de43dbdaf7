package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A rule that keeps a slot of a rollout from replacing its old task. */
public sealed interface SwapWait permits SwapGate.Rule, SurgeGate.Rule {

    /** Returns the rule that the planner would now find for each outdated slot that waits, by slot number. */
    static Map<Integer, SwapWait> bySlot(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        RoundContext round = RoundContext.of(state, service, rollout, nowMillis);
        SwapGate stops =
                new SwapGate(round, new ShareStages(round), round.timing().probation(), new UpdateHolds(round));
        SurgeGate surges = new SurgeGate(round, new StartGate(state));
        Map<Integer, SwapWait> waits = new HashMap<>();
        for (SlotTransition transition : round.transitions()) {
            if (transition.isDirty()) {
                boolean surging =
                        round.progress().find(transition.number()).filter(transition::awaitsSurge).isPresent();
                Optional<? extends SwapWait> rule = surging ? surges.refusal(transition) : stops.refusal(transition);
                rule.ifPresent(found -> waits.put(transition.number(), found));
            }
        }
        return waits;
    }
}

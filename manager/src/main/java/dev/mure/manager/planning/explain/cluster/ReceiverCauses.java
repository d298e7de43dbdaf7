package dev.mure.manager.planning.explain.cluster;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.Finding;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Receiver;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.List;

/** Finds and describes the receivers of notifications that keep failing. */
public final class ReceiverCauses {
    private static final long REPORT_AFTER_MILLIS = 60_000;

    private ReceiverCauses() {}

    public static List<Finding> find(ClusterState state, long nowMillis) {
        if (!state.hasNamedObjects(KindCase.RECEIVER)) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>();
        for (NamedObject object : state.objects(KindCase.RECEIVER)) {
            Receiver receiver = object.getReceiver();
            if (receiver.hasFailure()
                    && nowMillis - receiver.getFailure().getSinceClockMillis() >= REPORT_AFTER_MILLIS) {
                findings.add(new Finding(Subject.CLUSTER, "", "receiver " + object.getName(),
                        failing(object.getName(), receiver)));
            }
        }
        return List.copyOf(findings);
    }

    private static Cause failing(String name, Receiver receiver) {
        String consequence =
                receiver.getFormat() == Receiver.Format.HEARTBEAT ? "gets no heartbeats: " : "gets no notifications: ";
        return new Cause(ProblemKind.RECEIVER_FAILING, Urgency.URGENCY_WAITS,
                consequence + receiver.getFailure().getError(),
                () -> new Advice(
                        "fix the receiver, or give it a new URL with 'mure notify add --replace', then test it",
                        "mure notify test " + name))
                .setSince(receiver.getFailure().getSince());
    }
}

package dev.mure.manager.api.control.object;

import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.notifications.TestNotification;
import dev.mure.manager.operations.receiver.AddReceiver;
import dev.mure.manager.operations.receiver.ReceiverLookup;
import dev.mure.manager.operations.receiver.RemoveReceiver;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.TestReceiverResponse;

/** Handles the Control API calls for the receivers of notifications. */
public final class ReceiverCalls implements ControlMethods.MethodGroup {
    private final Decisions decisions;

    public ReceiverCalls(Decisions decisions) {
        this.decisions = decisions;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getAddReceiverMethod(), AddReceiver::new);
        methods.read(ControlGrpc.getListReceiversMethod(), (_, state) -> ReceiverLookup.list(state));
        methods.write(ControlGrpc.getRemoveReceiverMethod(), request -> new RemoveReceiver(request.getName()));
        methods.unary(ControlGrpc.getTestReceiverMethod(), request -> {
            TestNotification.send(request, decisions, LeaderForwarding.timeLeft().dividedBy(4));
            return TestReceiverResponse.getDefaultInstance();
        });
    }
}

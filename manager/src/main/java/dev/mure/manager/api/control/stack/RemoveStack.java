package dev.mure.manager.api.control.stack;

import dev.mure.manager.api.control.object.RemoveNetwork;
import dev.mure.manager.api.control.service.RemoveService;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RemoveStackResponse;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import java.util.List;
import java.util.Optional;

/** Removes a stack. Its networks are removed once its tasks have stopped; objects that other services use are kept. */
record RemoveStack(String name, IdSource ids) implements Decision<RemoveStackResponse> {

    @Override
    public DecisionResult<RemoveStackResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        TransactionBuilder series = new TransactionBuilder(pending, nowMillis);
        List<Service> services = StackMembers.services(pending, name);
        List<NamedObject> remains = StackMembers.objects(pending, name);
        Optional<NamedObject> known = StackMembers.known(pending, name);
        if (services.isEmpty() && remains.isEmpty() && known.isEmpty()) {
            throw StackMembers.notFound(name);
        }
        RemoveStackResponse.Builder answer = RemoveStackResponse.newBuilder().setIndex(pending.index() + 1);
        for (Service service : services) {
            series.add(new RemoveService(service.getId()));
            answer.addChanges(change("service", service.getName(), Effect.REMOVED));
        }
        for (NamedObject object : remains) {
            boolean goes = RemoveNetwork.waitsForStops(series.state(), object.getId())
                    || StackObjects.removeIfUnused(series, object);
            answer.addChanges(change(StackObjects.word(object.getKindCase()), object.getName(),
                    goes ? Effect.REMOVED : Effect.LEFT));
        }
        series.put(NamedObject.newBuilder()
                .setId(known.map(NamedObject::getId).orElseGet(ids::next))
                .setName(name)
                .setStack(Stack.newBuilder().setRemoved(true))
                .build());
        return new DecisionResult<>(series.mutations(), Optional.empty(), answer.build());
    }

    private static StackChange change(String kind, String name, Effect effect) {
        return StackChange.newBuilder().setKind(kind).setName(name).setEffect(effect).build();
    }
}

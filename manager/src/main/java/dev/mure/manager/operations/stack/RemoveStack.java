package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.domain.ProtectionWarnings;
import dev.mure.manager.operations.object.RemoveNetwork;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.planning.service.KeptLogs;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RemoveStackResponse;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackChange.Effect;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Removes a stack. Its networks are removed once its tasks have stopped; objects that other services use are kept. */
public record RemoveStack(String name, IdSource ids) implements Decision<RemoveStackResponse> {

    @Override
    public DecisionResult<RemoveStackResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        TransactionBuilder transaction = new TransactionBuilder(pending, nowMillis);
        List<Service> services = StackMembers.services(pending, name);
        List<NamedObject> objects = StackMembers.objects(pending, name);
        Optional<NamedObject> existing = StackMembers.findRecord(pending, name);
        boolean hasLogs = KeptLogs.rolledBack(pending).stream().anyMatch(service -> service.getStack().equals(name));
        if (services.isEmpty() && objects.isEmpty() && existing.isEmpty() && !hasLogs) {
            throw StackMembers.notFound(name);
        }
        RemoveStackResponse.Builder response = RemoveStackResponse.newBuilder().setIndex(pending.index() + 1);
        for (Service service : services) {
            transaction.add(new RemoveService(service.getId()));
            response.addChanges(change("service", service.getName(), Effect.REMOVED));
        }
        for (NamedObject object : objects) {
            boolean removed = RemoveNetwork.hasOnlyStoppingTasks(transaction.state(), object.getId())
                    || StackObjects.removeIfUnused(transaction, object);
            StackChange.Builder change = change(StackObjects.kindName(object.getKindCase()), object.getName(),
                    removed ? Effect.REMOVED : Effect.LEFT).toBuilder();
            List<String> volumes =
                    object.hasSecret() ? BackupRecords.volumesUsingSecret(pending, object.getName()) : List.of();
            if (!volumes.isEmpty()) {
                change.setReason("the backups of " + String.join(", ", volumes) + " need it");
            }
            response.addChanges(change);
        }
        transaction.add(KeptLogs.discard(transaction.state(), service -> service.getStack().equals(name)));
        // Only now, so that the secrets with which the backups in S3 can be restored are left.
        new StackBackups(transaction).end(name);
        transaction.put(NamedObject.newBuilder()
                .setId(existing.map(NamedObject::getId).orElseGet(ids::next))
                .setName(name)
                .setStack(Stack.newBuilder().setRemoved(true))
                .build());
        response.addAllWarnings(ProtectionWarnings.of(pending, transaction.mutations()));
        Instant now = Instant.ofEpochSecond(StateTime.wallTime(pending, nowMillis).getSeconds());
        for (ClientCertificate certificate : DeployCertificates.all(pending)) {
            if (certificate.getDeployScope().getStack().equals(name)
                    && now.isBefore(DeployCertificates.expiry(certificate))) {
                response.addWarnings(
                        "the deploy certificate " + certificate.getName() + " stays valid for any later stack named "
                                + name + "; to end that: mure swarm client-certificate --revoke "
                                + DeployCertificates.id(certificate.getKeyDigest()));
            }
        }
        return new DecisionResult<>(transaction.mutations(), Optional.empty(), response.build());
    }

    private static StackChange change(String kind, String name, Effect effect) {
        return StackChange.newBuilder().setKind(kind).setName(name).setEffect(effect).build();
    }
}

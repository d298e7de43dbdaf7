package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.object.CreateNetwork;
import dev.mure.manager.operations.object.PutFile;
import dev.mure.manager.operations.object.RemoveFile;
import dev.mure.manager.operations.object.RemoveNetwork;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.FileKind;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Network;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.StackChange.Effect;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Creates the networks, secrets and configs of a stack. They exist from the start of a deployment, and do not update
 * any service by themselves.
 *
 * @param rollout receives the ids that a rollback has to revert
 * @param response receives the effect on each object
 */
public record StackObjects(TransactionBuilder transaction, IdSource ids, StackRollout.Builder rollout,
        DeployStackResponse.Builder response) {

    void apply(StackSpec stack) throws RejectedException {
        for (StackNetwork network : stack.getNetworksList()) {
            recordChange(KindCase.NETWORK, network.getName(), apply(stack.getName(), network));
        }
        for (StackFile secret : stack.getSecretsList()) {
            recordChange(KindCase.SECRET, secret.getName(), apply(stack.getName(), KindCase.SECRET, secret));
        }
        for (StackFile config : stack.getConfigsList()) {
            recordChange(KindCase.CONFIG, config.getName(), apply(stack.getName(), KindCase.CONFIG, config));
        }
    }

    private Effect apply(String stack, StackNetwork network) throws RejectedException {
        Optional<NamedObject> existing = transaction.state().objectNamed(KindCase.NETWORK, network.getName());
        if (existing.isPresent()) {
            requireSameIsolation(stack, existing.get(), network.getNetwork().getInternal());
            if (differs(existing.get().getNetwork(), network.getNetwork())) {
                response.addWarnings("network " + existing.get().getName()
                        + " has different settings than the file specifies, and keeps them: give it another name to"
                        + " get a new one");
            }
            warnOfFirstSharing(stack, existing.get());
            return Effect.UNCHANGED;
        }
        CreateNetworkResponse created = transaction.add(new CreateNetwork(ids.next(), CreateNetworkRequest.newBuilder()
                .setName(network.getName())
                .addAllLabels(StackLabel.withStack(network.getLabelsList(), stack))
                .setNetwork(network.getNetwork())
                .build())).response();
        response.addAllWarnings(created.getWarningsList());
        rollout.addNewObjectIds(created.getId());
        return Effect.CREATED;
    }

    /** A network that the stack does not own may be more isolated than its files say. */
    private static void requireSameIsolation(String stack, NamedObject network, boolean internal)
            throws RejectedException {
        if (network.getNetwork().getInternal() != internal
                && (internal || StackLabel.belongsTo(network.getLabelsList(), stack))) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "network " + network.getName()
                    + (internal
                            ? " is not internal, which cannot be changed: delete the key 'internal'"
                            : " is internal, which cannot be changed: write 'internal: true'")
                    + " to keep it, or give it another 'name' to move the services to a new one");
        }
    }

    /** A stack does not list its external networks. */
    private void warnOfFirstSharing(String stack, NamedObject network) {
        ClusterState state = transaction.state();
        if (StackLabel.stackOf(network.getLabelsList()).filter(owner -> !owner.equals(stack)).isPresent()
                && state.services().stream().filter(service -> StackLabel.belongsTo(service.getLabelsList(), stack))
                        .flatMap(service -> state.revisionsOf(service.getId()).stream())
                        .noneMatch(revision -> TaskNetworks.of(revision.getTask()).contains(network.getId()))) {
            response.addWarnings("network " + network.getName() + " belongs to "
                    + StackMembers.describeOwner(network.getLabelsList())
                    + ", so the tasks of both stacks reach each other: if that is not meant, give this stack's network another"
                    + " name; to share it on purpose, declare it with 'external: true'");
        }
    }

    static boolean differs(Network current, Network desired) {
        return current.getInternal() != desired.getInternal() || current.getAttachable() != desired.getAttachable()
                || !current.getOptionsList().containsAll(desired.getOptionsList())
                || (!desired.getSubnet().isEmpty() && !desired.getSubnet().equals(current.getSubnet()));
    }

    /**
     * Creates or updates a secret or config. An object that the stack does not own may be used as it is, but not
     * changed.
     */
    private Effect apply(String stack, KindCase kind, StackFile file) throws RejectedException {
        Optional<List<Label>> oldLabels = labelsOf(kind, file);
        Optional<List<Label>> foreignLabels = oldLabels.filter(labels -> !StackLabel.belongsTo(labels, stack));
        DecisionResult<PutFile.Outcome> put = transaction.add(new PutFile(ids.next(), fileKind(kind), file.toBuilder()
                .clearLabels()
                .addAllLabels(foreignLabels.orElseGet(() -> StackLabel.withStack(file.getLabelsList(), stack)))
                .build()));
        if (foreignLabels.isPresent() && put.response().replaced().isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS, kindName(kind) + " " + file.getName()
                    + " exists with different content and belongs to " + StackMembers.describeOwner(foreignLabels.get())
                    + ": use another name, or 'external: true'");
        }
        put.response().replaced().ifPresent(rollout::addReplacedFileIds);
        if (put.response().created()) {
            rollout.addNewObjectIds(put.response().id());
            return Effect.CREATED;
        }
        return put.response().replaced().isEmpty() && labelsOf(kind, file).equals(oldLabels)
                ? Effect.UNCHANGED
                : Effect.CHANGED;
    }

    private Optional<List<Label>> labelsOf(KindCase kind, StackFile file) {
        return transaction.state().objectNamed(kind, file.getName()).map(NamedObject::getLabelsList);
    }

    private void recordChange(KindCase kind, String name, Effect effect) {
        response.addChangesBuilder().setKind(kindName(kind)).setName(name).setEffect(effect);
    }

    /** Returns true if the object was removed. */
    static boolean removeIfUnused(TransactionBuilder transaction, NamedObject object) {
        Decision<?> removal = object.hasNetwork()
                ? new RemoveNetwork(object.getId())
                : new RemoveFile(RemoveFileRequest.newBuilder().setKind(fileKind(object.getKindCase()))
                        .setFile(object.getName()).build());
        try {
            transaction.add(removal);
            return true;
        } catch (RejectedException inUse) {
            return false;
        }
    }

    public static String kindName(KindCase kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private static FileKind fileKind(KindCase kind) {
        return kind == KindCase.SECRET ? FileKind.FILE_KIND_SECRET : FileKind.FILE_KIND_CONFIG;
    }
}

package dev.mure.manager.api.control.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.api.control.object.CreateNetwork;
import dev.mure.manager.api.control.object.PutFile;
import dev.mure.manager.api.control.object.RemoveFile;
import dev.mure.manager.api.control.object.RemoveNetwork;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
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
record StackObjects(TransactionBuilder series, IdSource ids, StackRollout.Builder rollout, DeployStackResponse.Builder answer) {

    void make(StackSpec stack) throws RejectedException {
        for (StackNetwork network : stack.getNetworksList()) {
            note(KindCase.NETWORK, network.getName(), make(stack.getName(), network));
        }
        for (StackFile secret : stack.getSecretsList()) {
            note(KindCase.SECRET, secret.getName(), make(stack.getName(), KindCase.SECRET, secret));
        }
        for (StackFile config : stack.getConfigsList()) {
            note(KindCase.CONFIG, config.getName(), make(stack.getName(), KindCase.CONFIG, config));
        }
    }

    private Effect make(String stack, StackNetwork network) throws RejectedException {
        Optional<NamedObject> known = series.state().objectNamed(KindCase.NETWORK, network.getName());
        if (known.isPresent()) {
            if (differs(known.get().getNetwork(), network.getNetwork())) {
                answer.addWarnings("network " + known.get().getName()
                        + " has other settings than the file says, and keeps them: give it another name to get a new one");
            }
            return Effect.UNCHANGED;
        }
        CreateNetworkResponse created = series.add(new CreateNetwork(ids.next(), CreateNetworkRequest.newBuilder()
                .setName(network.getName())
                .addAllLabels(StackLabel.with(network.getLabelsList(), stack))
                .setNetwork(network.getNetwork())
                .build())).answer();
        answer.addAllWarnings(created.getWarningsList());
        rollout.addNewObjectIds(created.getId());
        return Effect.CREATED;
    }

    private static boolean differs(Network present, Network wanted) {
        return present.getInternal() != wanted.getInternal() || present.getAttachable() != wanted.getAttachable()
                || !present.getOptionsList().containsAll(wanted.getOptionsList())
                || (!wanted.getSubnet().isEmpty() && !wanted.getSubnet().equals(present.getSubnet()));
    }

    /**
     * Creates or updates a secret or config. An object that the stack does not own may be used as it is, but not
     * changed.
     */
    private Effect make(String stack, KindCase kind, StackFile file) throws RejectedException {
        Optional<List<Label>> foreign = series.state().objectNamed(kind, file.getName())
                .map(NamedObject::getLabelsList)
                .filter(labels -> !StackLabel.names(labels, stack));
        DecisionResult<PutFile.Outcome> put = series.add(new PutFile(ids.next(), fileKind(kind), file.toBuilder()
                .clearLabels()
                .addAllLabels(foreign.orElseGet(() -> StackLabel.with(file.getLabelsList(), stack)))
                .build()));
        if (foreign.isPresent() && put.answer().replaced().isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS, word(kind) + " " + file.getName()
                    + " exists with other content and belongs to " + StackMembers.owner(foreign.get())
                    + ": use another name, or 'external: true'");
        }
        put.answer().replaced().ifPresent(rollout::addReplacedFileIds);
        if (put.answer().created()) {
            rollout.addNewObjectIds(put.answer().id());
            return Effect.CREATED;
        }
        return put.mutations().isEmpty() ? Effect.UNCHANGED : Effect.CHANGED;
    }

    private void note(KindCase kind, String name, Effect effect) {
        answer.addChangesBuilder().setKind(word(kind)).setName(name).setEffect(effect);
    }

    /** Returns true if the object was removed. */
    static boolean removeIfUnused(TransactionBuilder series, NamedObject object) {
        Decision<?> removal = object.hasNetwork()
                ? new RemoveNetwork(object.getId())
                : new RemoveFile(RemoveFileRequest.newBuilder().setKind(fileKind(object.getKindCase()))
                        .setFile(object.getName()).build());
        try {
            series.add(removal);
            return true;
        } catch (RejectedException inUse) {
            return false;
        }
    }

    static String word(KindCase kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private static FileKind fileKind(KindCase kind) {
        return kind == KindCase.SECRET ? FileKind.FILE_KIND_SECRET : FileKind.FILE_KIND_CONFIG;
    }
}

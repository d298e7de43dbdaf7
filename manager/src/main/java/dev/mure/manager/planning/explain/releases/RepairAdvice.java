package dev.mure.manager.planning.explain.releases;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.rollback.ReleaseHistory;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.location.DataUpgrades;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployedService;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.StackDeployment;
import java.util.List;
import java.util.Optional;

/**
 * Advises on a service whose current revision fails. Release and content are independent, so one command repairs each:
 * a rollback if the release has never worked, and otherwise an update of the content that has changed since.
 */
public record RepairAdvice(ClusterState state, Service service) {

    /**
     * Returns empty if no content has changed and there is no release to return to.
     *
     * @param suffix follows the recommendation of a rollback
     */
    public Optional<Advice> advise(String suffix) {
        return updateContent().or(() -> rollBack(suffix));
    }

    /** Returns empty if only the content has changed since the release worked, so that an older one is no better. */
    public Optional<Advice> rollBack(String suffix) {
        return targets().advisedTarget().filter(_ -> updateContent().isEmpty())
                .map(target -> Advice.rollBack(state, service, target, suffix));
    }

    /** Advises on a failure that may have nothing to do with the content, so it also names a command for the logs. */
    public Optional<Advice> updateContent(String logsCommand) {
        return updateContent().map(advice -> new Advice(
                advice.text() + "; '" + logsCommand + "' may show another cause", advice.command()));
    }

    /** Returns empty if the release is the likelier cause, or no content has changed. */
    Optional<Advice> updateContent() {
        Revision current = current();
        List<Revision> release = releases().revisionsOf(current);
        boolean hasOnlyFailed = release.stream().noneMatch(Revision::getServedWell)
                && release.stream().anyMatch(revision -> !revision.getFailedRequests().isEmpty());
        if ((hasOnlyFailed || !releases().hasWorked(current)) && targets().provenTarget().isPresent()) {
            return Optional.empty();
        }
        Optional<Revision> worked = release.reversed().stream().filter(Revision::getServedWell).findFirst()
                .or(() -> release.reversed().stream()
                        .filter(revision -> revision.getStable() && !revision.getRejected()).findFirst());
        for (FileReference file : FileReference.in(current.getTask()).toList()) {
            if (worked.flatMap(revision -> file.versionIn(revision.getTask())).filter(other -> isNewer(file, other))
                    .isPresent()) {
                String text = "it worked before " + file + " was updated: give it the right content in FILE";
                return Optional.of(new Advice(text + abortHint(), file.updateCommand()));
            }
        }
        return OutdatedFiles.find(state, service).or(this::revertedSecret).map(file -> new Advice(
                "it runs with the old content of " + file + ": give it the content in FILE", file.updateCommand()));
    }

    private String abortHint() {
        return state.rollout(service.getId()).filter(rollout -> rollout.getState() == RolloutState.ROLLOUT_STATE_PAUSED)
                .map(_ -> "; if the old content is still valid, 'mure rollout abort " + service.getName() + "'")
                .orElse("");
    }

    /** Finds a secret whose newer content went with a deployment's rollback. Others may accept only that content. */
    private Optional<FileReference> revertedSecret() {
        for (NamedObject version : state.objects(KindCase.SECRET)) {
            FileReference other = new FileReference(KindCase.SECRET, version.getId(), version.getName());
            if (version.getSuperseded()
                    && other.versionIn(current().getTask()).filter(used -> isNewer(other, used)).isPresent()) {
                return Optional.of(other);
            }
        }
        return Optional.empty();
    }

    private boolean isNewer(FileReference first, FileReference second) {
        return createdVersion(first) > createdVersion(second);
    }

    private long createdVersion(FileReference file) {
        return file.in(state).map(version -> version.getMeta().getCreatedVersion()).orElse(0L);
    }

    /** Recommends the last release that served well. A stack returns to it as a whole, if that is safe for its data. */
    Optional<Advice> returnToProvenRelease() {
        Optional<Revision> target = targets().provenTarget();
        if (target.isEmpty()) {
            return Optional.empty();
        }
        String suffix = target.get().getServedWell() ? ", which served well" : "";
        Optional<NamedObject> stack =
                StackLabel.stackOf(service.getLabelsList()).flatMap(name -> state.objectNamed(KindCase.STACK, name));
        return stack.map(found -> new StackHistory(state, found.getStack()))
                .flatMap(history -> targets().deploymentWith(history, target.get()))
                .filter(deployment -> !revertsUpgrade(deployment))
                .map(deployment -> new Advice("roll back to deployment " + deployment.getNumber() + suffix,
                        "mure stack rollback --to " + deployment.getNumber() + ' ' + stack.get().getName()))
                .or(() -> Optional.of(Advice.rollBackTo(service, target.get(), suffix)));
    }

    /** Recommends the rollback of the stack's last deployment, if that is safe for its data. */
    public Optional<Advice> rollBackDeployment(NamedObject stack, String suffix) {
        boolean unsafe = StackStates.rollbackTarget(stack.getStack())
                .flatMap(last -> RollbackTargets.lastGoodDeployment(new StackHistory(state, stack.getStack()), last))
                .filter(this::revertsUpgrade).isPresent();
        // Without a good release, that rollback would restore a bad one, rather than one that has served well.
        boolean needsNamedTarget = targets().lastGoodRelease().isEmpty() && targets().provenTarget().isPresent();
        return Optional.of(new Advice("roll back the deployment" + suffix, "mure stack rollback " + stack.getName()))
                .filter(_ -> !unsafe && !needsNamedTarget);
    }

    /** True if returning to the deployment would downgrade other people's software on its data, in another service. */
    private boolean revertsUpgrade(StackDeployment deployment) {
        for (DeployedService deployed : deployment.getServicesList()) {
            Optional<Service> other =
                    state.service(deployed.getId()).filter(found -> !found.getId().equals(service.getId()));
            Optional<Revision> earlier = state.revision(deployed.getId(), deployed.getRevision())
                    .filter(revision -> revision.getTask().getContainer().getPushedImage().isEmpty());
            if (other.isPresent() && earlier.isPresent()
                    && DataUpgrades.isRevertedBy(state, other.get(), earlier.get())) {
                return true;
            }
        }
        return false;
    }

    private Revision current() {
        return state.currentRevision(service).orElse(Revision.getDefaultInstance());
    }

    private RollbackTargets targets() {
        return new RollbackTargets(state, service);
    }

    private ReleaseHistory releases() {
        return new ReleaseHistory(state, service);
    }
}

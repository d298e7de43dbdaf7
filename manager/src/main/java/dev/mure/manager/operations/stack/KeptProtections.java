package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainRouting;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.domain.ProtectionChange;
import dev.mure.v1.Domain;
import dev.mure.v1.Label;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Adds to the targets of a stack's rollback the protections that their addresses have now and would lose. Idempotent, so
 * that every round can add those that an admin has set while a step was waiting.
 */
final class KeptProtections {
    private final ClusterState state;
    private final StackRollout.Builder rollback;
    /** The domains of the whole cluster after the rollback, by address. */
    private final Map<String, Domain> targets = new TreeMap<>();
    /** The steps of the services that then have those domains, by address; none for a service outside the stack. */
    private final Map<String, StackStep.Builder> owners = new TreeMap<>();

    private KeptProtections(ClusterState state, StackRollout.Builder rollback) {
        this.state = state;
        this.rollback = rollback;
    }

    /** Changes a rollback in progress, or a deployment that is about to be rolled back. */
    static void addTo(StackRollout.Builder rollback, ClusterState state) {
        List<Domain> served = ServiceDomain.served(state);
        if (served.stream().anyMatch(domain -> domain.getAllowCount() > 0 || !domain.getBasicAuth().isEmpty())) {
            new KeptProtections(state, rollback).keep(served);
        }
    }

    private void keep(List<Domain> served) {
        findTargets();
        List<ProtectionChange> changes = ProtectionChange.between(served, List.copyOf(targets.values()));
        for (String name : changes.stream().filter(ProtectionChange::isLoss).map(ProtectionChange::name).distinct()
                .toList()) {
            // The other paths of the name must not inherit a protection that they never had, or lose their wildcard.
            for (ProtectionChange change : changes) {
                if (change.name().equals(name) && !isInEffect(change.withoutLoss())) {
                    keep(change);
                }
            }
        }
    }

    private void findTargets() {
        Map<String, StackStep.Builder> steps = new TreeMap<>();
        for (StackStep.Builder step : rollback.getStepsBuilderList()) {
            steps.put(step.getServiceName(), step);
            if (isPending(step)) {
                addTargets(step.getBefore().getSpec().getEndpoint().getDomainsList(), Optional.of(step));
            } else if (step.getTouched()) {
                state.serviceByName(step.getServiceName())
                        .ifPresent(service -> addTargets(ServiceDomain.pendingFor(state, service), Optional.of(step)));
            }
        }
        for (ServiceDomain served : ServiceDomain.all(state).toList()) {
            Optional<StackStep.Builder> step = Optional.ofNullable(steps.get(served.service().getName()));
            if (step.filter(this::isPending).isEmpty()) {
                addTargets(List.of(served.domain()), step.filter(StackStep.Builder::hasDeployed));
            }
        }
    }

    private void addTargets(List<Domain> domains, Optional<StackStep.Builder> owner) {
        for (Domain domain : domains) {
            if (targets.putIfAbsent(DomainText.address(domain), domain) == null) {
                owner.ifPresent(step -> owners.put(DomainText.address(domain), step));
            }
        }
    }

    /** True if the rollback has yet to restore or remove the step's service. */
    private boolean isPending(StackStep.Builder step) {
        return step.getTouched() && !StackRollbackPlan.changedOnlyFiles(step.build())
                && (!hasStarted() || step.getProgress() == Progress.WAITING);
    }

    private boolean hasStarted() {
        return rollback.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
    }

    private boolean isInEffect(Domain wanted) {
        return new DomainRouting(List.copyOf(targets.values())).route(wanted.getName(), wanted.getPath())
                .filter(target -> target.toBuilder().setPath(wanted.getPath()).setStripPath(wanted.getStripPath())
                        .build().equals(wanted))
                .isPresent();
    }

    private void keep(ProtectionChange change) {
        StackStep.Builder step = owners.get(DomainText.address(change.after()));
        if (step == null || (hasStarted() && step.getProgress() == Progress.FAILED)) {
            warnOfLoss(change);
            return;
        }
        if (!isPending(step)) {
            targetCurrentVersion(step);
        }
        ServiceSpec spec = step.getBefore().getSpec();
        ManualChanges.replaceSpec(step.getBeforeBuilder(), withDomain(spec, change.withoutLoss()));
        targets.put(change.address(), change.withoutLoss());
        if (change.isLoss()) {
            Domain unprotected = change.after().toBuilder().setName(change.name()).build();
            // A label is the whole domain, whereas the flag keeps the protections that it does not name.
            String domain = DomainText.format(unprotected)
                    + (DomainLabels.keyOf(spec.getLabelsList(), change.address()).isPresent()
                            ? ""
                            : change.removalOptions());
            String flag = unprotected.getPath().equals(change.path())
                    ? DomainLabels.updateFlag(spec.getLabelsList(), change.address(), domain)
                    : "--domain-rm " + ShellQuoting.quote(change.address());
            StackStates.addRollbackWarning(step, "domain " + change.address() + " keeps " + change.lostOptions()
                    + ": an admin can remove that with: mure service update " + flag + ' ' + step.getServiceName());
        }
        if (change.losesPassword() && !hasStarted()) {
            keepContent(change.before().getBasicAuth());
        }
    }

    /** Makes a step change a service that the rollback would otherwise leave as it is now. */
    private void targetCurrentVersion(StackStep.Builder step) {
        Service service = state.serviceByName(step.getServiceName()).orElseThrow();
        step.setBefore(StepApplier.currentVersion(state, service, step).toBuilder().setKeepsReplicas(true))
                .setRevision(service.getRevision()).setTouched(true).clearFilesOnly().setProgress(Progress.WAITING);
    }

    /** A label that declares the domain must follow it, or the domain would be declared twice. */
    private static ServiceSpec withDomain(ServiceSpec spec, Domain domain) {
        String address = DomainText.address(domain);
        List<Domain> domains = new ArrayList<>(spec.getEndpoint().getDomainsList());
        domains.removeIf(other -> DomainText.address(other).equals(address));
        domains.add(domain);
        ServiceSpec.Builder changed = spec.toBuilder();
        changed.getEndpointBuilder().clearDomains().addAllDomains(DomainDefaults.complete(domains));
        Optional<String> key = DomainLabels.keyOf(spec.getLabelsList(), address);
        for (Label.Builder label : changed.getLabelsBuilderList()) {
            if (key.equals(Optional.of(label.getKey()))) {
                label.setValue(DomainText.format(domain));
            }
        }
        return changed.build();
    }

    private void keepContent(String secret) {
        List<String> restored = rollback.getReplacedFileIdsList().stream().filter(id -> state.object(id)
                .filter(file -> file.hasSecret() && file.getName().equalsIgnoreCase(secret)).isEmpty()).toList();
        rollback.clearReplacedFileIds().addAllReplacedFileIds(restored);
    }

    /** The address passes to a service that the rollback cannot change, such as one outside the stack. */
    private void warnOfLoss(ProtectionChange change) {
        String owner = ServiceDomain.ownerOf(state, change.before()).orElseThrow().getName();
        for (StackStep.Builder step : rollback.getStepsBuilderList()) {
            if (change.isLoss() && step.getServiceName().equals(owner)) {
                StackStates.addRollbackWarning(step, change.warning());
            }
        }
    }
}

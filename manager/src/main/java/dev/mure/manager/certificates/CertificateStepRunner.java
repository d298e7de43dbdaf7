package dev.mure.manager.certificates;

import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.planning.certificates.CertificateSchedule;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.planning.certificates.CertificateStep;
import dev.mure.manager.state.store.ClusterState;
import java.time.Instant;
import java.util.Optional;

/** Performs one certificate step on the calling thread. */
record CertificateStepRunner(CertificateStore store, LocalSteps local, AcmeSteps acme) {

    /** Performs a step if it is still due in the latest state, which the locally applied one may lag behind. */
    void perform(CertificateStep step) throws StepAbortedException, InterruptedException {
        ClusterState latest = store.read();
        Instant now = store.now();
        CertificateSchedule schedule = new CertificateSchedule(latest, now);
        if (schedule.next(step.name()).filter(next -> next.action() == step.action() && next.isDue(now))
                .isPresent()) {
            dispatch(step, latest, schedule.source(step.name()));
        }
    }

    private void dispatch(CertificateStep step, ClusterState latest, Optional<CertificateSource> source)
            throws StepAbortedException, InterruptedException {
        String name = step.name();
        switch (step.action()) {
            case RECONCILE -> local.reconcile(name);
            case DELETE -> local.delete(name);
            case READ_SECRET -> local.readSecret(latest, name, source.orElseThrow());
            case ISSUE_INTERNAL -> local.issueInternal(latest, name, source.orElseThrow());
            case ORDER -> acme.order(latest, name, source.orElseThrow());
            case CONTINUE_ORDER -> acme.continueOrder(latest, name, source.orElseThrow());
            case CHECK_RENEWAL -> acme.checkRenewal(latest, name);
            case UPDATE_ACCOUNT -> acme.accounts().update(latest);
        }
    }
}

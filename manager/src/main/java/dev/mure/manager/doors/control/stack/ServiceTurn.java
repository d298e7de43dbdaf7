package dev.mure.manager.doors.control.stack;

import dev.mure.manager.doors.control.service.CreateService;
import dev.mure.manager.doors.control.service.GivenLogin;
import dev.mure.manager.doors.control.service.LookedUpImage;
import dev.mure.manager.doors.control.service.RemoveService;
import dev.mure.manager.doors.control.service.RollbackService;
import dev.mure.manager.doors.control.service.ServiceViews;
import dev.mure.manager.doors.control.service.TaskPolicies;
import dev.mure.manager.doors.control.service.UpdateService;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.ServiceLogins;
import dev.mure.manager.replication.leader.Decided;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import java.util.Optional;

/** What is done to one service of a stack when its turn has come: what a request for it alone would do. */
record ServiceTurn(Series series, IdSource ids) {

    /** Makes the service what its step says, and notes there what it was. */
    void take(StackStep.Builder step, boolean back) throws Refusal {
        Optional<Service> service = series.state().serviceByName(step.getServiceName());
        Optional<ServiceVersion> present = service.map(found -> version(found, step.getGoes()));
        ServiceVersion wanted = back ? step.getBefore() : step.getNext();
        if (step.getGoes()) {
            if (service.isPresent()) {
                series.add(new RemoveService(service.get().getId()));
            }
        } else if (service.isEmpty()) {
            create(wanted);
        } else if (!back || !rollsBack(service.get(), wanted)) {
            update(service.get(), wanted);
        }
        if (!step.getTouched()) {
            present.ifPresent(step::setBefore);
        }
        step.setTouched(true)
                .clearNext()
                .setProgress(Progress.UNDER_WAY)
                .setClockMillis(series.nowMillis())
                .setRevision(series.state().serviceByName(step.getServiceName()).map(Service::getRevision).orElse(0L));
    }

    CreateServiceResponse create(ServiceVersion version) throws Refusal {
        return series.add(new CreateService(ids.next(), version.getSpec(), login(version), image(version))).answer();
    }

    /** No file says how often somebody had the tasks replaced with {@code --force}, so that is no difference. */
    Decided<UpdateServiceResponse> update(Service service, ServiceVersion version) throws Refusal {
        ServiceSpec.Builder spec = version.getSpec().toBuilder();
        spec.getTaskBuilder().setForceUpdate(spec(service).getTask().getForceUpdate());
        return series.add(new UpdateService(request(service, spec.build()).build(), image(version)));
    }

    /**
     * Goes back as a rollback does, by its policy and past canaries; replicas, labels and the like first, which that leaves alone. Says whether
     * it can: the revision may be forgotten, and the old ports may not fit the present tasks.
     */
    private boolean rollsBack(Service service, ServiceVersion before) {
        TaskSpec task = before.getSpec().getTask();
        if (service.getRevision() == before.getRevision()
                || series.state().revision(service.getId(), before.getRevision())
                        .filter(kept -> TaskPolicies.onlyDiffer(kept.getTask(), task)).isEmpty()) {
            return false;
        }
        ServiceSpec rest =
                before.getSpec().toBuilder().setTask(TaskPolicies.with(spec(service).getTask(), task)).build();
        Series both = series.branch();
        try {
            both.add(new UpdateService(request(service, rest).setKeepPaused(true).build(), LookedUpImage.NONE));
            both.add(new RollbackService(RollbackServiceRequest.newBuilder()
                    .setService(service.getId())
                    .setToRevision(before.getRevision())
                    .build()));
        } catch (Refusal refusal) {
            return false;
        }
        series.add(both.mutations());
        return true;
    }

    /** @param withLogin since that goes with a service that is removed */
    private ServiceVersion version(Service service, boolean withLogin) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setSpec(spec(service))
                .setRevision(service.getRevision())
                .setImageDigest(series.state().currentRevision(service).map(Revision::getImageDigest).orElse(""));
        if (withLogin) {
            ServiceLogins.find(series.state(), service.getId(), version.getSpec().getTask().getContainer().getImage())
                    .ifPresent(version::setRegistryLogin);
        }
        return version.build();
    }

    private ServiceSpec spec(Service service) {
        return new ServiceViews(series.state()).spec(service);
    }

    private static UpdateServiceRequest.Builder request(Service service, ServiceSpec spec) {
        return UpdateServiceRequest.newBuilder()
                .setService(service.getId())
                .setSpecVersion(service.getSpecVersion())
                .setSpec(spec);
    }

    static GivenLogin login(ServiceVersion version) {
        return new GivenLogin(version.hasRegistryLogin() ? Optional.of(version.getRegistryLogin()) : Optional.empty());
    }

    private static LookedUpImage image(ServiceVersion version) {
        return new LookedUpImage(Optional.of(version.getImageDigest()).filter(text -> !text.isEmpty()), List.of());
    }
}

package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.explain.Remediation.Advice;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Domain;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Optional;

/** Finds and describes health checks that do not fit their program, so that more time would not help. */
public final class HealthCheckCauses {

    private HealthCheckCauses() {}

    /** Finds a task of the current revision whose probe passes only because it gets a redirect. */
    static Optional<Cause.ProbeRedirected> redirectedProbe(ClusterState state, Service service) {
        if (probe(state, service).getHttpPath().isEmpty()) {
            return Optional.empty();
        }
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> !task.getStatus().getContainer().getProbeWarning().isEmpty()
                        && task.getRevision() == service.getRevision() && TaskStates.isDesired(task)
                        && EffectiveTaskState.isRunning(state, task))
                .findFirst()
                .map(task -> new Cause.ProbeRedirected(service, task));
    }

    /** Returns a warning in one line if the service's probe gets a redirect. */
    public static Optional<String> redirectWarning(ClusterState state, Service service) {
        return redirectedProbe(state, service).map(HealthCheckCauses::summary);
    }

    static String summary(Cause.ProbeRedirected redirected) {
        return redirected.task().getStatus().getContainer().getProbeWarning();
    }

    static Advice advice(ClusterState state, Cause.ProbeRedirected redirected) {
        Service service = redirected.service();
        HealthProbe probe = probe(state, service);
        return probe.getHttpHost().isEmpty()
                ? setHost(service, "unless the path itself redirects, ")
                : new Advice("probe a path that does not redirect, or have the program trust X-Forwarded-Proto",
                        "mure service update --health-http PATH:" + probe.getPort() + ' ' + service.getName());
    }

    /** Returns advice for an unhealthy task if its agent's message names a flag. */
    static Optional<Advice> advice(Service service, Task failed) {
        String error = failed.getStatus().getError();
        if (FailureClassifier.classify(failed) != ProblemKind.UNHEALTHY) {
            return Optional.empty();
        }
        if (error.contains("set --health-host")) {
            return Optional.of(setHost(service, "if the program accepts only its own host names, "));
        }
        if (error.contains("set by --health-host")) {
            return Optional.of(new Advice("make the program accept that host and path, or give the probe another host",
                    "mure service update --health-host HOST " + service.getName()));
        }
        if (service.hasJob() && error.contains("--no-healthcheck turns it off")) {
            return Optional.of(new Advice("the check is meant for the image's own program: turn it off"
                    + Remediation.inComposeFile(service, "healthcheck: {disable: true}"),
                    "mure service update --no-healthcheck " + service.getName()));
        }
        return Optional.empty();
    }

    private static Advice setHost(Service service, String condition) {
        String host = service.getEndpoint().getDomainsList().stream()
                .filter(domain -> domain.getRedirect().isEmpty() && !domain.getName().startsWith("*"))
                .map(Domain::getName).findFirst().orElse("HOST");
        return new Advice(condition + "give the probe the host that visitors use"
                + Remediation.inComposeFile(service, "x-mure.health-host"),
                "mure service update --health-host " + host + ' ' + service.getName());
    }

    private static HealthProbe probe(ClusterState state, Service service) {
        return state.currentRevision(service).map(revision -> revision.getTask().getContainer().getHealth().getProbe())
                .orElseGet(HealthProbe::getDefaultInstance);
    }
}

package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Domain;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Urgency;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds and describes health checks that do not fit their program, so that more time would not help. */
public final class HealthCheckCauses {

    public static final String FAILS_CHECK = "fails its health check, which it passed at first";

    static final String KEPT = "unhealthy: kept running without traffic until its health check passes";

    /** Matches the host of a URL, or of a client's {@code -h} or {@code --host}. */
    private static final Pattern CALLED_HOST = Pattern.compile("(?:://| -h ?| --host[= ])([\\w.-]+)");

    private HealthCheckCauses() {}

    /** Finds a task of the current revision whose probe passes only because it gets a redirect. */
    public static Optional<Cause> redirectedProbe(ClusterState state, Service service) {
        if (probe(state, service).getHttpPath().isEmpty()) {
            return Optional.empty();
        }
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> !task.getStatus().getContainer().getProbeWarning().isEmpty()
                        && task.getRevision() == service.getRevision() && TaskStates.isDesired(task)
                        && EffectiveTaskState.isRunning(state, task))
                .findFirst()
                .map(task -> new Cause(ProblemKind.PROBE_REDIRECTED, Urgency.URGENCY_NOTE,
                        task.getStatus().getContainer().getProbeWarning(), () -> adviseOnRedirect(state, service)));
    }

    /** Reports a task that gets traffic although it fails its check, because the engine has no verdict yet. */
    static Optional<Cause> failsAfterEarlyPass(ClusterState state, Task task) {
        if (!TaskStates.failsAfterEarlyPass(task)) {
            return Optional.empty();
        }
        return Optional.of(new Cause(ProblemKind.UNHEALTHY, Urgency.URGENCY_BROKEN,
                "runs on " + Advice.nodeName(state, task) + ", but " + FAILS_CHECK,
                () -> new Advice("read its log, and fix the cause or roll back", "mure service logs " + task.getId()))
                .addDetails(() -> List.of("it keeps running until the check's start period and retries are used up")));
    }

    /** Reports an unhealthy task that its service keeps. */
    static Optional<Cause> keptUnhealthy(ClusterState state, Task task) {
        if (!TaskStates.isKeptUnhealthy(task)) {
            return Optional.empty();
        }
        return Optional.of(new Cause(ProblemKind.UNHEALTHY, Urgency.URGENCY_BROKEN,
                "runs on " + Advice.nodeName(state, task) + ", but is " + KEPT,
                () -> new Advice("read its log, and fix the cause or replace the task",
                        "mure service logs " + task.getId()))
                .addDetails(() -> List.of("updates and drains count it as out of service"))
                .setLastOutput(task.getStatus().getContainer().getLastCheck().getOutput().lines().toList()));
    }

    /** Returns a warning in one line if the service's probe gets a redirect. */
    public static Optional<String> redirectWarning(ClusterState state, Service service) {
        return redirectedProbe(state, service).map(Cause::summary);
    }

    private static Advice adviseOnRedirect(ClusterState state, Service service) {
        HealthProbe probe = probe(state, service);
        return probe.getHttpHost().isEmpty()
                ? setHost(service, "unless the path itself redirects, ")
                : new Advice("probe a path that does not redirect, or have the program trust X-Forwarded-Proto",
                        "mure service update --health-http PATH:" + probe.getPort() + ' ' + service.getName());
    }

    /** Returns advice for an unhealthy task if its agent suspects the check's settings. */
    static Optional<Advice> advice(Service service, Task failed) {
        Code code = failed.getStatus().getErrorReason().getCode();
        if (code == Code.DEFAULT_PROBE_HOST_REJECTED) {
            return Optional.of(setHost(service, "if the program accepts only its own host names, "));
        }
        if (code == Code.PROBE_HOST_REJECTED) {
            return Optional.of(new Advice("make the program accept that host and path, or give the probe another host",
                    "mure service update --health-host HOST " + service.getName()));
        }
        if (service.hasJob() && code == Code.IMAGE_HEALTH_CHECK_FAILED) {
            return Optional.of(new Advice("the check is meant for the image's own program: turn it off"
                    + Advice.inComposeFile(service, "healthcheck: {disable: true}"),
                    "mure service update --no-healthcheck " + service.getName()));
        }
        return Optional.empty();
    }

    /**
     * Returns a hint for a check that may depend on a service's name, which leads only to healthy tasks; otherwise an
     * empty string. A longer start period does not break that deadlock.
     */
    static String nameHint(ClusterState state, Service service, TaskSpec spec) {
        if (TaskNetworks.of(spec).isEmpty()) {
            return "";
        }
        String name = service.getName();
        if (callsOwnService(service, spec)) {
            return "have the check call localhost: a service's name leads to healthy tasks only; otherwise ";
        }
        if (service.hasGlobal() || service.getReplicated().getReplicas() > 1) {
            return "if the tasks must find each other first, have them call " + name + ".1, " + name + ".2 and so on: "
                    + name + " and tasks." + name + " resolve to healthy tasks only; otherwise ";
        }
        return state.services().stream()
                .filter(other -> !other.getId().equals(service.getId()) && isUnreadyPeer(state, other, spec))
                .map(Service::getName).sorted().findFirst()
                .map(peer -> "if the services must find each other first, have them call " + name + ".1, " + peer
                        + ".1 and so on: a service's name leads to healthy tasks only; otherwise ")
                .orElse("");
    }

    private static boolean callsOwnService(Service service, TaskSpec spec) {
        Set<String> names = new HashSet<>(Set.of(service.getName()));
        spec.getNetworksList().forEach(network -> names.addAll(network.getAliasesList()));
        // A container resolves its own host name from /etc/hosts.
        names.remove(spec.getContainer().getHostname());
        return CALLED_HOST.matcher(String.join(" ", spec.getContainer().getHealth().getTestList())).results()
                .anyMatch(host -> names.contains(host.group(1)));
    }

    /** True if the service has the spec's image and one of its networks, and none of its tasks is ready. */
    private static boolean isUnreadyPeer(ClusterState state, Service service, TaskSpec spec) {
        TaskSpec peer = state.currentRevision(service).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance);
        return !service.getRemoved() && !service.hasJob()
                && peer.getContainer().getImage().equals(spec.getContainer().getImage())
                && !Collections.disjoint(TaskNetworks.of(peer), TaskNetworks.of(spec))
                && state.tasksOfService(service.getId()).stream().noneMatch(TaskStates::isRunning);
    }

    private static Advice setHost(Service service, String condition) {
        String host = service.getEndpoint().getDomainsList().stream()
                .filter(domain -> domain.getRedirect().isEmpty() && !domain.getName().startsWith("*"))
                .map(Domain::getName).findFirst().orElse("HOST");
        return new Advice(condition + "give the probe the host that visitors use"
                + Advice.inComposeFile(service, "x-mure.health-host"),
                "mure service update --health-host " + host + ' ' + service.getName());
    }

    private static HealthProbe probe(ClusterState state, Service service) {
        return state.currentRevision(service).map(revision -> revision.getTask().getContainer().getHealth().getProbe())
                .orElseGet(HealthProbe::getDefaultInstance);
    }
}

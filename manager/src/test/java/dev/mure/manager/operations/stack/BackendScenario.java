package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.judging.Judges;
import dev.mure.manager.planning.judging.Ruling;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Stack;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Sends random requests to every domain of a {@link StackScenario}, and runs the leader's judges on them. A request
 * passes through a task of each dependency, and fails if there is none, if it does not listen yet, or if its image is
 * {@code faulty}. It does not pass through a {@code worker}.
 */
final class BackendScenario {

    private static final int STEP_MILLIS = 500;
    private static final int MONITOR_MILLIS = 15_000;

    private record Counter(String serviceId, long revision) {}

    private record Response(long atMillis, boolean failed) {}

    final StackScenario shop = new StackScenario();
    private final Map<Counter, List<Response>> responses = new HashMap<>();
    private final SplittableRandom random;
    private Judges judges = new Judges();
    private double requestsPerSecond = 5;
    private double errorRate;
    private final Map<String, IntSupplier> warmUps = new HashMap<>();
    private final Map<String, Long> listenDelayByTask = new HashMap<>();

    BackendScenario(long seed) {
        random = new SplittableRandom(seed);
    }

    static UnaryOperator<ServiceSpec.Builder> backend(int replicas, UpdateConfig.Builder update) {
        return spec -> StackScenario.replicas(replicas).apply(spec).setUpdate(update);
    }

    static UpdateConfig.Builder rollback() {
        return UpdateConfig.newBuilder().setFailureAction(FailureAction.ROLLBACK);
    }

    BackendScenario front(String name, String image, String... dependsOn) {
        shop.service(name, image, spec -> backend(1, rollback()).apply(spec).setEndpoint(EndpointSpec.newBuilder()
                .addDomains(Domain.newBuilder().setName(name + ".test").setTarget(80).setTls(Domain.Tls.OFF))),
                dependsOn);
        return this;
    }

    BackendScenario requestsPerSecond(double rate) {
        requestsPerSecond = rate;
        return this;
    }

    /** Sets the share of requests that fail whatever the releases are. */
    BackendScenario errorRate(double share) {
        errorRate = share;
        return this;
    }

    /** Sets the seconds after which each task of the service that starts from now on listens. */
    BackendScenario warmUp(String service, IntSupplier seconds) {
        warmUps.put("shop_" + service, seconds);
        return this;
    }

    BackendScenario leaderChange() {
        judges = new Judges();
        shop.cluster.leaderChange();
        return this;
    }

    /** Returns the seconds until the deployment, or its rollback, has ended. */
    int deploy() throws RejectedException {
        shop.deploy();
        int seconds = 0;
        for (; seconds < 900 && shop.isInProgress(); seconds++) {
            run(1);
        }
        return seconds;
    }

    /** Moves the tasks of a service from one state to another, as their agents would report. */
    BackendScenario report(String service, TaskState from, TaskState to) {
        for (Task task : shop.state().tasksOfService(shop.storedService(service).getId())) {
            if (task.getStatus().getState() == from) {
                shop.cluster.observe(task, to);
            }
        }
        return this;
    }

    BackendScenario run(int seconds) {
        for (int i = 0; i < seconds * 1_000 / STEP_MILLIS; i++) {
            judge();
            shop.cluster.advance(STEP_MILLIS).settle();
            shop.reconcile();
            shop.state().tasks().stream().filter(TaskStates::isRunning).toList().forEach(this::probeListener);
            shop.state().services().stream().filter(FailingRevisions::servesRequests).forEach(this::sendRequests);
        }
        return this;
    }

    private void probeListener(Task task) {
        String service = shop.state().service(task.getServiceId()).orElseThrow().getName();
        long delay = listenDelayByTask.computeIfAbsent(task.getId(),
                _ -> 1_000L * warmUps.getOrDefault(service, () -> 0).getAsInt());
        boolean listens = shop.cluster.now() >= task.getStatus().getRunningClockMillis() + delay;
        ContainerStatus container = task.getStatus().getContainer();
        ContainerStatus probed =
                container.toBuilder().setNotListening(!listens).setListenDelayMillis(listens ? delay : 0).build();
        if (!probed.equals(container)) {
            shop.report(task, task.getStatus().toBuilder().setContainer(probed));
        }
    }

    private void sendRequests(Service front) {
        double expected = requestsPerSecond * STEP_MILLIS / 1_000;
        for (double at = random.nextExponential(); at < expected; at += random.nextExponential()) {
            pick(front).ifPresent(revision -> responses
                    .computeIfAbsent(new Counter(front.getId(), revision.getNumber()), _ -> new ArrayList<>())
                    .add(new Response(shop.cluster.now(), random.nextDouble() < errorRate || !works(front, revision))));
        }
    }

    private boolean works(Service service, Revision revision) {
        Stack stack = shop.state().objectNamed(NamedObject.KindCase.STACK, "shop").orElseThrow().getStack();
        for (String name : StackStates.dependencies(stack).getOrDefault(service.getName(), List.of())) {
            Service next = shop.state().serviceByName(name).orElseThrow();
            if (!next.hasJob() && !name.endsWith("worker")
                    && pick(next).filter(picked -> works(next, picked)).isEmpty()) {
                return false;
            }
        }
        return !revision.getTask().getContainer().getImage().contains("faulty");
    }

    private Optional<Revision> pick(Service service) {
        List<Task> tasks = shop.state().tasksOfService(service.getId()).stream()
                .filter(task -> TaskStates.isRunning(task) && TaskStates.isDesired(task)).toList();
        if (tasks.isEmpty()) {
            return Optional.empty();
        }
        Task task = tasks.get(random.nextInt(tasks.size()));
        return shop.state().revision(service.getId(), task.getRevision())
                .filter(_ -> !task.getStatus().getContainer().getNotListening());
    }

    private void judge() {
        long now = shop.cluster.now();
        List<String> judged = Judges.serviceIds(shop.state());
        if (judged.isEmpty()) {
            judges = new Judges();
        } else if (judges.isDue(shop.state(), now)) {
            for (Ruling ruling : judges.observe(shop.state(), Map.of("n1", counts(judged::contains)), now)) {
                shop.commit(ruling.mutations(shop.state()));
            }
        }
        if (now % MONITOR_MILLIS == 0) {
            shop.commit(FailingRevisions.update(shop.state(), List.of(counts(_ -> true)), now));
        }
    }

    private RequestsCounted counts(Predicate<String> serviceIds) {
        RequestsCounted.Builder counts = RequestsCounted.newBuilder();
        responses.forEach((counter, all) -> {
            if (serviceIds.test(counter.serviceId())) {
                counts.addRevisionsBuilder().setServiceId(counter.serviceId()).setRevision(counter.revision())
                        .setJudged(last(all, Long.MAX_VALUE)).setLastMinute(last(all, 60_000))
                        .setLastTenMinutes(last(all, 600_000));
            }
        });
        return counts.build();
    }

    private RequestCounts last(List<Response> all, long millis) {
        long requests = 0;
        long errors = 0;
        for (Response response : all) {
            if (shop.cluster.now() - response.atMillis() < millis) {
                requests++;
                errors += response.failed() ? 1 : 0;
            }
        }
        return RequestCounts.newBuilder().setRequests(requests).setErrors(errors).build();
    }
}

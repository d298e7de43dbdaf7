package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.TransactionParts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Simulates a two-node cluster with the stack {@code shop}, which the leader reconciles as time advances. Image names
 * determine task behaviour as in {@link Scenario}.
 */
final class StackScenario {

    final Scenario cluster =
            Scenario.nodes(2).agentFeatureLevel("n1", FeatureLevel.CURRENT).agentFeatureLevel("n2",
                    FeatureLevel.CURRENT);
    private final Map<String, StackService.Builder> services = new TreeMap<>();
    private final Map<String, String> configs = new TreeMap<>();
    private final Map<String, ResolvedImage> resolvedImages = new TreeMap<>();
    private final Set<String> inactiveServices = new TreeSet<>();
    private int lastId;

    /**
     * Adds a service to the stack file, or replaces it there.
     *
     * @param dependsOn service names without the stack prefix
     */
    StackScenario service(String name, String image, String... dependsOn) {
        return service(name, image, spec -> spec, dependsOn);
    }

    StackScenario service(String name, String image, UnaryOperator<ServiceSpec.Builder> change, String... dependsOn) {
        ServiceSpec.Builder spec = change.apply(SpecSamples.redis("shop_" + name, image).toBuilder());
        inactiveServices.remove("shop_" + name);
        services.put(name, StackService.newBuilder().setSpec(spec)
                .addAllDependsOn(List.of(dependsOn).stream().map("shop_"::concat).toList()));
        return this;
    }

    StackScenario without(String service) {
        services.remove(service);
        return this;
    }

    /** Moves the service to an inactive profile; it stays in the stack file. */
    StackScenario deactivate(String service) {
        inactiveServices.add("shop_" + service);
        return without(service);
    }

    /** Updates a service directly, as {@code service update} does. */
    StackScenario updateManually(String service, UnaryOperator<ServiceSpec.Builder> change) throws RejectedException {
        ServiceSpec spec = change.apply(spec(service).toBuilder()).build();
        decide(new UpdateService(ServiceChanges.request(storedService(service), spec).build(), ResolvedImage.NONE));
        return this;
    }

    /** Creates a service that belongs to no stack. */
    StackScenario createStandalone(String name, String image, UnaryOperator<ServiceSpec.Builder> change)
            throws RejectedException {
        decide(new CreateService(nextId(), change.apply(SpecSamples.redis("shop_" + name, image).toBuilder()).build(),
                new RequestLogin(Optional.empty()), ResolvedImage.NONE));
        return this;
    }

    ServiceSpec spec(String service) {
        return new ServiceViews(state()).spec(storedService(service));
    }

    /** Defines a config and makes it the only config of the service. */
    StackScenario config(String name, String content, String service) {
        configs.put(name, content);
        Objects.requireNonNull(services.get(service)).getSpecBuilder().getTaskBuilder().getContainerBuilder()
                .clearConfigs()
                .addConfigs(ConfigReference.newBuilder().setConfigName("shop_" + name));
        return this;
    }

    static UnaryOperator<ServiceSpec.Builder> replicas(int count) {
        return spec -> spec.setReplicated(ReplicatedMode.newBuilder().setReplicas(count));
    }

    static UnaryOperator<ServiceSpec.Builder> job() {
        return spec -> spec.setReplicatedJob(ReplicatedJobMode.getDefaultInstance());
    }

    static UnaryOperator<ServiceSpec.Builder> port(int number) {
        return spec -> spec.setEndpoint(EndpointSpec.newBuilder()
                .addPorts(IngressPort.newBuilder().setPublishedPort(number).setTargetPort(80)));
    }

    static List<String> effects(DeployStackResponse response) {
        return response.getChangesList().stream().map(change -> change.getName() + " " + change.getEffect()).toList();
    }

    DeployStackResponse deploy() throws RejectedException {
        return deploy(false);
    }

    DeployStackResponse deploy(boolean prune) throws RejectedException {
        return deploy(prune, stackSpec());
    }

    StackSpec stackSpec() {
        return StackSpec.newBuilder()
                .setName("shop")
                .addAllConfigs(configs.entrySet()
                        .stream()
                        .map(config -> StackFile.newBuilder()
                                .setName("shop_" + config.getKey())
                                .setData(ByteString.copyFromUtf8(config.getValue()))
                                .build())
                        .toList())
                .addAllServices(services.values().stream().map(StackService.Builder::build).toList()).build();
    }

    DeployStackResponse deploy(boolean prune, StackSpec stack) throws RejectedException {
        return decide(new DeployStack(
                DeployStackRequest.newBuilder().setPrune(prune).setStack(stack).addAllInactiveServices(inactiveServices)
                        .build(),
                resolvedImages, this::nextId, "admin alice"));
    }

    /** Deploys the stack and asserts that the rollout completes. */
    StackScenario deploySuccessfully() throws RejectedException {
        deploy();
        assertThat(runToEnd()).as(view().getMessage()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        return this;
    }

    /** Sets the digest to which the registry resolves the service's image tag. */
    StackScenario pushImage(String service, String digest) {
        resolvedImages.put("shop_" + service, new ResolvedImage(Optional.of(digest), List.of()));
        return this;
    }

    /** Lets the lookup of the service's tag fail, so that it keeps its digest. */
    StackScenario failLookup(String service) {
        Revision current = state().currentRevision(storedService(service)).orElseThrow();
        resolvedImages.put("shop_" + service, ResolvedImage.known(current.getTask().getContainer().getImage(),
                current.getImageDigest(), "connection refused"));
        return this;
    }

    StackScenario login(String service, String password) {
        Objects.requireNonNull(services.get(service)).getRegistryLoginBuilder()
                .setRegistry(ImageName.parse("web").registry()).setPassword(password);
        return this;
    }

    Service storedService(String service) {
        return state().serviceByName("shop_" + service).orElseThrow();
    }

    String configContent(String config) {
        return state().objectNamed(KindCase.CONFIG, "shop_" + config).orElseThrow().getConfig().getData()
                .toStringUtf8();
    }

    /** Completes the running tasks of a job successfully. */
    StackScenario completeJob(String job) {
        state().tasksOfService(storedService(job).getId()).stream().filter(TaskStates::isRunning).toList()
                .forEach(task -> cluster.observe(task, TaskState.TASK_STATE_COMPLETE));
        return this;
    }

    /** Has the service's tasks that were started report what the probes of their ports have found. */
    StackScenario reportPorts(String service, List<Integer> open, List<Integer> closed) {
        for (Task task : state().tasksOfService(storedService(service).getId())) {
            if (TaskStates.isLive(task)
                    && !TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING)) {
                TaskStatus.Builder status = task.getStatus().toBuilder();
                status.getContainerBuilder().clearOpenPorts().addAllOpenPorts(open)
                        .clearClosedPorts().addAllClosedPorts(closed);
                report(task, status);
            }
        }
        return this;
    }

    void report(Task task, TaskStatus.Builder status) {
        cluster.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId())
                .setNodeId(task.getNodeId()).setStatus(status)
                .setSessionId(state().node(task.getNodeId()).orElseThrow().getSession().getId())));
    }

    RollBackStackResponse rollBack() throws RejectedException {
        return rollBackTo(0);
    }

    RollBackStackResponse rollBackTo(long deployment) throws RejectedException {
        return decide(new RollBackStack("shop", deployment, this::nextId, "admin alice", Optional.empty()));
    }

    void remove() throws RejectedException {
        decide(new RemoveStack("shop", this::nextId));
    }

    String nextId() {
        return "id" + ++lastId;
    }

    <R> R decide(Decision<R> decision) throws RejectedException {
        DecisionResult<R> result = decision.decide(state(), cluster.now());
        commit(TransactionParts.ofDecision(state(), result));
        return result.response();
    }

    private void commit(TransactionParts parts) {
        commit(Stream.concat(parts.first().stream(), parts.following().stream()).toList());
    }

    void commit(List<Mutation> mutations) {
        if (!mutations.isEmpty()) {
            cluster.commit(mutations.stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
        }
    }

    /** Advances time. Agents act immediately, and the leader reconciles twice per second. */
    StackScenario advance(int seconds) {
        for (int i = 0; i < seconds * 2; i++) {
            cluster.advance(500).settle();
            reconcile();
        }
        return this;
    }

    void reconcile() {
        for (NamedObject stack : state().objects(KindCase.STACK)) {
            assertThatNoException().isThrownBy(() -> decide(new ReconcileStack(stack.getId(), this::nextId)));
        }
    }

    /**
     * Advances time until the rollout has finished or paused, for at most half an hour. Returns the rollout's state.
     */
    RolloutState runToEnd() {
        for (int i = 0; i < 1800 && isInProgress(); i++) {
            advance(1);
        }
        return view().getState();
    }

    /** Like {@link #runToEnd}, with tasks that accept connections for all their domains. */
    RolloutState runToEndListening() {
        for (int i = 0; i < 1800 && isInProgress(); i++) {
            for (Service service : StackMembers.services(state(), "shop")) {
                reportPorts(service.getName().replace("shop_", ""),
                        service.getEndpoint().getDomainsList().stream().map(Domain::getTarget).toList(), List.of());
            }
            advance(1);
        }
        return view().getState();
    }

    boolean isInProgress() {
        return List.of(RolloutState.ROLLOUT_STATE_UPDATING, RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .contains(view().getState());
    }

    ClusterState state() {
        return cluster.state();
    }

    StackView view() {
        return new StackViews(state(), cluster.now()).view("shop");
    }

    /** Returns the services with the images of their running tasks, as {@code db=db:1 web=web:1,web:1}. */
    String runningImages() {
        return state().services()
                .stream()
                .filter(service -> !service.getRemoved())
                .sorted((first, second) -> first.getName().compareTo(second.getName()))
                .map(service -> service.getName().replace("shop_", "") + "=" + imagesOf(service))
                .collect(Collectors.joining(" "));
    }

    private String imagesOf(Service service) {
        return state().tasksOfService(service.getId())
                .stream()
                .filter(task -> EffectiveTaskState.isRunning(state(), task)
                        && EffectiveTaskState.fillsSlot(state(), task))
                .map(task -> state().revision(service.getId(), task.getRevision()).orElseThrow().getTask()
                        .getContainer().getImage())
                .collect(Collectors.joining(","));
    }
}

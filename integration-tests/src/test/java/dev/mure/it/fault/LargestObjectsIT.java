package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.client.MureClient;
import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Domain;
import dev.mure.v1.FileKind;
import dev.mure.v1.Label;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.Mount;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackView;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateFileRequest;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Takes objects at the maximum of each limit through their whole lives, all at once, on real Raft and real engines. No
 * step may cost an election, or disturb a small service.
 */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("raft")
@Isolated("fifty networks and a thousand services take both cores of a small host")
class LargestObjectsIT {

    private static final List<String> AGENTS = List.of("a1", "a2");
    private static final EngineHosts HOSTS = new EngineHosts("a1", "a2");
    /** Each has a spec of the maximum size, of which the named part takes the most. */
    private static final List<String> SERVICES = List.of("variables", "labels", "lists");
    private static final List<String> STACK_SERVICES = List.of("shop_api", "shop_web");
    private static final int RETAINED_REVISIONS = 10;
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final int SMALL_PORT = 16_379;

    /** The timeout keeps a busy host from causing an election. A leader that steps down does not wait for it. */
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.of(
            ClusterShape.of(3, 2).withElectionTimeout(Duration.ofSeconds(5)), LargestObjectsIT::engines,
            HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureClient client = cluster.control();
    private long term;

    private static AgentRuntime engines() {
        AgentRuntime engines = HOSTS.start(DockerEngine.Trait.DEFAULT_BRIDGE);
        AGENTS.forEach(HOSTS::shareMounts);
        return engines;
    }

    @Test
    void theLargestObjectsAreCreatedUpdatedRolledBackDrainedAndRemoved() {
        mure("service", "create", "--name", "small", "--update-order",
                "start-first", "--update-monitor", "1s", "--publish", SMALL_PORT + ":6379", "redis:3.0.6");
        term = cluster.reader().cluster().getTerm();
        try (RequestLoad load = RequestLoad.toRedis(HOSTS.network(), SMALL_PORT, List.of("a1"), 1)) {
            step("create", this::create);
            step("update", this::update);
            step("fail", this::fail);
            step("roll back", this::rollBack);
            step("drain", this::drain);
            step("remove", this::remove);
            assertThat(load.stop().losses()).isEmpty();
        }
    }

    private void step(String name, Runnable action) {
        action.run();
        mure("service", "update", "--force", "small");
        assertThat(cluster.reader().cluster().getTerm()).as("the term after the step '%s'", name).isEqualTo(term);
    }

    private void create() {
        createFile(FileKind.FILE_KIND_CONFIG, "config", SpecLimits.CONFIG_BYTES);
        createFile(FileKind.FILE_KIND_SECRET, "secret", SpecLimits.SECRET_BYTES);
        for (int i = 0; i < SpecLimits.NETWORKS; i++) {
            var _ = client.control().createNetwork(CreateNetworkRequest.newBuilder().setName("net" + i).build());
        }
        createLargest("variables", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addConfigsBuilder().setConfigName("config");
            spec.getTaskBuilder().getContainerBuilder().addSecretsBuilder().setSecretName("secret");
        });
        createLargest("labels", spec -> {
            spec.addAllLabels(labels(SpecLimits.LABELS, 3_800)).setLabels(0,
                    labels(1, SpecLimits.LABEL_VALUE).getFirst());
            spec.getTaskBuilder().getContainerBuilder().addSecretsBuilder().setSecretName("secret");
        });
        createLargest("lists", LargestObjectsIT::fillLists);
        deployStacks("redis:3.0.6");
        awaitImage("redis:3.0.6");
        awaitStack("shop", RolloutState.ROLLOUT_STATE_COMPLETED);
        awaitStack("idle", RolloutState.ROLLOUT_STATE_COMPLETED);
        awaitStable();
    }

    /** The limit applies to the spec as it is stored, so a first service without tasks finds out the defaults. */
    private void createLargest(String name, Consumer<ServiceSpec.Builder> fill) {
        ServiceSpec.Builder spec = rollingBack(name, "redis:3.0.6").toBuilder();
        spec.getReplicatedBuilder().setReplicas(0);
        fill.accept(spec);
        var _ = client.create(spec.build());
        ServiceSpec.Builder stored = client.service(name).getSpec().toBuilder();
        client.remove(name);
        stored.getReplicatedBuilder().setReplicas(1);

        assertThatThrownBy(() -> client.create(padded(stored.build(), SpecLimits.SPEC_BYTES + 1)))
                .hasMessageContaining("the service spec has " + (SpecLimits.SPEC_BYTES + 1) + " bytes");
        var _ = client.create(padded(stored.build(), SpecLimits.SPEC_BYTES));
    }

    private static void fillLists(ServiceSpec.Builder spec) {
        ContainerSpec.Builder container = spec.getTaskBuilder().getContainerBuilder();
        container.addAllLabels(labels(SpecLimits.LABELS, 1_000));
        // The rest are for the padding.
        IntStream.range(8, SpecLimits.ELEMENTS).forEach(i -> container.addEnv("E" + i + "=1"));
        IntStream.range(0, SpecLimits.MOUNTS).forEach(
                i -> container.addMountsBuilder().setType(Mount.Type.TMPFS).setTarget("/tmpfs/" + i));
        IntStream.range(0, SpecLimits.CONSTRAINTS)
                .forEach(i -> spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.hostname!=n" + i));
        IntStream.range(0, SpecLimits.NETWORKS)
                .forEach(i -> spec.getTaskBuilder().addNetworksBuilder().setTarget("net" + i));
        IntStream.range(0, SpecLimits.STAGES)
                .forEach(i -> spec.getUpdateBuilder().addPauseAfterBuilder().setCount(i + 2));
        for (int i = 0; i < SpecLimits.DOMAINS; i++) {
            Domain.Builder domain = spec.getEndpointBuilder().addDomainsBuilder().setName("d" + i + ".example.com")
                    .setTarget(6379).setTls(Domain.Tls.OFF);
            IntStream.range(0, SpecLimits.DOMAIN_HEADERS).forEach(n -> domain.addHeader("X-" + n + ": 1"));
            IntStream.range(0, i < 30 ? SpecLimits.DOMAIN_RANGES : 1)
                    .forEach(n -> domain.addAllow("10." + n / 256 + '.' + n % 256 + ".0/24"));
        }
    }

    /** Fills the history of revisions, and then changes what each of them stores. */
    private void update() {
        for (String service : SERVICES) {
            for (int i = 0; i < RETAINED_REVISIONS; i++) {
                String image = i % 2 == 0 ? "redis:3.0.7" : "redis:3.0.6";
                var _ = client.update(service, spec -> Specs.withImage(spec, image));
            }
            var _ = client.update(service, spec -> {
                ServiceSpec.Builder changed = Specs.withImage(spec, "redis:3.0.7").toBuilder();
                changed.getTaskBuilder().getContainerBuilder().getStopGracePeriodBuilder().setSeconds(7);
                return changed.build();
            });
        }
        updateFile(FileKind.FILE_KIND_CONFIG, "config", SpecLimits.CONFIG_BYTES);
        updateFile(FileKind.FILE_KIND_SECRET, "secret", SpecLimits.SECRET_BYTES);
        deployStacks("redis:3.0.7");
        awaitImage("redis:3.0.7");
        awaitStack("shop", RolloutState.ROLLOUT_STATE_COMPLETED);
        awaitStack("idle", RolloutState.ROLLOUT_STATE_COMPLETED);
        awaitStable();
    }

    private void fail() {
        for (String service : SERVICES) {
            var _ = client.update(service, spec -> Specs.withImage(spec, "redis:bad"));
        }
        deployStacks("redis:bad");
        SERVICES.forEach(service -> observed(service).awaitRollout(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED));
        awaitStack("shop", RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        awaitStack("idle", RolloutState.ROLLOUT_STATE_COMPLETED);
        awaitImage("redis:3.0.7");
    }

    /** Each rollback rejects about five equal revisions. */
    private void rollBack() {
        for (String service : SERVICES) {
            mure("service", "rollback", "--detach", "--to", "7", service);
        }
        mure("stack", "rollback", "--to", "1", "shop");
        mure("stack", "rollback", "idle"); // Its history has no room for the settings of older deployments.
        awaitImage("redis:3.0.6");
        for (String service : SERVICES) {
            assertThat(client.service(service).getSpec().getTask().getContainer().getStopGracePeriod().getSeconds())
                    .isEqualTo(7);
        }
    }

    private void drain() {
        for (String agent : AGENTS) {
            mure("node", "update", "--availability", "drain", "--wait", agent);
            mure("node", "update", "--availability", "active", agent);
            awaitImage("redis:3.0.6");
        }
    }

    private void remove() {
        SERVICES.forEach(client::remove);
        mure("stack", "rm", "shop", "idle");
        await("only the small service has tasks").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(client.tasks()).hasSameSizeAs(client.tasks("small")));
        mure("config", "rm", "config");
        mure("secret", "rm", "secret");
    }

    /** Deploys a stack of few large services, and one of as many idle services as a request can list. */
    private void deployStacks(String image) {
        deploy(StackSpec.newBuilder().setName("shop")
                .addConfigs(StackFile.newBuilder().setName("shop_config").setData(content(image, 700 << 10))),
                STACK_SERVICES.stream().map(name -> rollingBack(name, image)).toList());
        deploy(StackSpec.newBuilder().setName("idle"), IntStream.range(0, SpecLimits.ELEMENTS).mapToObj(i -> {
            ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("idle_" + i);
            spec.getTaskBuilder().getContainerBuilder().setImage(image);
            return spec.setReplicated(ReplicatedMode.newBuilder().setReplicas(0)).build();
        }).toList());
    }

    private void deploy(StackSpec.Builder stack, List<ServiceSpec> services) {
        for (ServiceSpec spec : services) {
            // A field's tag and length take up to four bytes.
            stack.addServicesBuilder().setSpec(padded(spec, SpecLimits.STACK_BYTES / services.size() - 4));
        }
        var _ = client.control().deployStack(DeployStackRequest.newBuilder().setStack(stack).build());
    }

    private static ServiceSpec rollingBack(String name, String image) {
        ServiceSpec.Builder spec = Specs.service(name, image, 1).toBuilder();
        // Long enough for a slow engine to report the exit of a bad image.
        spec.getUpdateBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK).getMonitorBuilder().setSeconds(5);
        return spec.build();
    }

    /** Adds variables of the maximum length, and a shorter one, until the spec has exactly the given size. */
    private static ServiceSpec padded(ServiceSpec spec, int bytes) {
        ServiceSpec.Builder padded = spec.toBuilder();
        ContainerSpec.Builder container = padded.getTaskBuilder().getContainerBuilder();
        do {
            container.addEnv(variable(container.getEnvCount(), SpecLimits.TEXT_BYTES));
        } while (padded.build().getSerializedSize() < bytes);
        int last = container.getEnvCount() - 1;
        while (padded.build().getSerializedSize() != bytes) {
            int length = container.getEnv(last).length() + bytes - padded.build().getSerializedSize();
            container.setEnv(last, variable(last, length));
        }
        return padded.build();
    }

    private static String variable(int number, int length) {
        String name = "P" + number + '=';
        return name + "x".repeat(length - name.length());
    }

    private static List<Label> labels(int count, int valueLength) {
        return IntStream.range(0, count).mapToObj(i -> Label.newBuilder()
                .setKey("%03d".formatted(i) + "k".repeat(SpecLimits.LABEL_KEY - 3)).setValue("v".repeat(valueLength))
                .build()).toList();
    }

    private void createFile(FileKind kind, String name, int bytes) {
        var _ = client.control().createFile(
                CreateFileRequest.newBuilder().setKind(kind).setName(name).setData(content("old", bytes)).build());
    }

    private void updateFile(FileKind kind, String name, int bytes) {
        var _ = client.control().updateFile(
                UpdateFileRequest.newBuilder().setKind(kind).setFile(name).setData(content("new", bytes)).build());
    }

    private static ByteString content(String start, int bytes) {
        return ByteString.copyFromUtf8(start + "x".repeat(bytes - start.length()));
    }

    private void awaitImage(String image) {
        for (String service : all()) {
            await(service + " runs " + image).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .pollInterval(POLL_INTERVAL).untilAsserted(() -> {
                        var view = client.service(service);
                        assertThat(view.getSpec().getTask().getContainer().getImage()).isEqualTo(image);
                        assertThat(view.getRollout().getState()).isNotIn(RolloutState.ROLLOUT_STATE_UPDATING,
                                RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED);
                        assertThat(observed(service).tasks()).filteredOn(ObservedService::isRunning)
                                .as(view.getTrouble()).hasSize(1);
                    });
        }
    }

    private void awaitStable() {
        for (String service : all()) {
            await(service + " is stable").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(POLL_INTERVAL)
                    .until(() -> client.control()
                            .listRevisions(ListRevisionsRequest.newBuilder().setService(service).build())
                            .getRevisionsList().stream()
                            .anyMatch(view -> view.getCurrent() && view.getRevision().getStable()));
        }
    }

    private void awaitStack(String name, RolloutState state) {
        await(name + " is " + state).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(POLL_INTERVAL)
                .untilAsserted(() -> assertThat(
                        client.control().listStacks(ListStacksRequest.getDefaultInstance()).getStacksList())
                        .filteredOn(stack -> stack.getName().equals(name)).extracting(StackView::getState)
                        .containsExactly(state));
    }

    private static List<String> all() {
        return Stream.concat(SERVICES.stream(), STACK_SERVICES.stream()).toList();
    }

    private ObservedService observed(String service) {
        return new ObservedService(cluster, service);
    }

    private void mure(String... arguments) {
        var _ = cluster.cli().run(arguments).succeeded();
    }
}

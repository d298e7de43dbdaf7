package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.util.Durations;
import dev.mure.docker.StackLabel;
import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.access.DeployerImages;
import dev.mure.manager.operations.object.UpdateFile;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.planning.access.HostExposure;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Explanation;
import dev.mure.v1.FileKind;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.Label;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Mount;
import dev.mure.v1.PortConfig;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.StackVolume;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests what the holder of a deploy certificate can and cannot do to the stack {@code shop}. */
class RestrictedDeploymentTest extends DeployerFixture {

    @Test
    void changesAndRollsBackEverythingOnTheList() throws RejectedException {
        shop.service("web", "web:1", port(0)).config("site", "one", "web").deploySuccessfully();
        ServiceSpec original = shop.spec("web");
        shop.service("web", "web:2", spec -> {
            spec.getTaskBuilder().getContainerBuilder().addCommand("serve").addArgs("-v").addEnv("A={{.Task.Slot}}")
                    .getHealthBuilder().addTest("CMD").addTest("true").setRetries(7);
            spec.getUpdateBuilder().setOrder(UpdateConfig.Order.START_FIRST);
            spec.getRollbackBuilder().setDelay(Durations.fromSeconds(1));
            return port(0).apply(replicas(3).apply(spec));
        }).config("site", "never sent", "web");

        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:2,web:2,web:2");
        assertThat(shop.configContent("site")).isEqualTo("one");

        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("web")).isEqualTo(original);
    }

    @Test
    void aConfigMustBeTheOneLastDeployedOrTheCurrentOne() throws RejectedException {
        shop.config("site", "one", "web").deploySuccessfully();
        deployFromCiWithConfig("one");
        assertDenied(() -> deployFromCiWithConfig("two"), "config shop_site: its content differs", ONCE);

        updateConfig("hotfix");
        updateConfig("two");
        deployFromCiWithConfig("one");
        deployFromCiWithConfig("two");
        assertDenied(() -> deployFromCiWithConfig("hotfix"), "config shop_site: its content differs");
        assertThat(shop.configContent("site")).isEqualTo("two");

        assertThat(StackScenario.effects(shop.config("site", "two", "web").deploy())).contains("shop_site UNCHANGED");
        assertDenied(() -> deployFromCiWithConfig("one"), "config shop_site: its content differs");

        shop.config("site", "three", "web").deploySuccessfully().rollBack();
        shop.runToEnd();
        deployFromCiWithConfig("two");
        assertDenied(() -> deployFromCiWithConfig("three"), "config shop_site: its content differs");
    }

    private void deployFromCiWithConfig(String content) throws RejectedException {
        deployFromCi(request().setStack(shop.config("site", content, "web").stackSpec()));
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    private void updateConfig(String content) throws RejectedException {
        shop.decide(new UpdateFile(shop.nextId(), UpdateFileRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG)
                .setFile("shop_site").setData(ByteString.copyFromUtf8(content)).build()));
        shop.advance(30);
    }

    @Test
    void aSecretIsNeverCompared() throws RejectedException {
        DeployStackRequest.Builder request = request();
        request.getStackBuilder().addSecretsBuilder().setName("shop_key").setData(ByteString.copyFromUtf8("right"));
        shop.deploy(false, request.getStack());
        shop.runToEnd();

        assertDenied(() -> deployFromCi(request), "secret shop_key: data", ONCE);
        request.getStackBuilder().getSecretsBuilder(0).setData(ByteString.copyFromUtf8("wrong"));
        assertDenied(() -> deployFromCi(request), "secret shop_key: data", ONCE);
    }

    @Test
    void addsAndRollsBackItsOwnRestrictions() throws RejectedException {
        shop.service("web", "web:1", port(8080)).deploySuccessfully();
        ServiceSpec original = shop.spec("web");

        shop.service("web", "web:2", spec -> restricted(port(8080).apply(spec)));
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.spec("web").getEndpoint().getPorts(0).getOnlyAt()).isEqualTo("0.0.0.0");
        assertDenied("web:2", port(8080), "task.restart.condition, endpoint.ports");

        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("web")).isEqualTo(original);

        deployFromCi(request().setStack(
                shop.service("web", "web:3", spec -> restricted(port(8080).apply(spec))).stackSpec()));
        shop.advance(2).state().tasksOfService(shop.storedService("web").getId()).stream().filter(TaskStates::isRunning)
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("web")).isEqualTo(original);
    }

    @Test
    void liftsNoRestrictionOfAnAdmin() throws RejectedException {
        shop.service("web", "web:1", port(8080)).deploySuccessfully().service("web", "web:2", port(8080));
        deployFromCi();
        shop.updateManually("web", RestrictedDeploymentTest::restricted);

        assertDenied(this::rollBackFromCi, "task.restart.condition, endpoint.ports", ONCE);
    }

    /** As with the port {@code 0.0.0.0:8080:80} and {@code restart: "no"}. */
    private static ServiceSpec.Builder restricted(ServiceSpec.Builder spec) {
        spec.getEndpointBuilder().getPortsBuilder(0).setOnlyAt("0.0.0.0");
        spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE);
        return spec;
    }

    @Test
    void deniesOtherFieldsByName() throws RejectedException {
        shop.deploySuccessfully();
        deployOtherStack("api:1", port(8080));

        assertDenied("web:1", mount(Mount.Type.BIND, "/srv", 1), "task.container.mounts");
        assertDenied("web:1", container(c -> c.setUser("root")), "task.container.user");
        assertDenied("web:1", container(c -> c.addCapabilityAdd("CAP_SYS_ADMIN")), "task.container.capability_add");
        assertDenied("web:1", container(c -> c.addSecretsBuilder().setSecretName("x")), "task.container.secrets");
        assertDenied("web:1", spec -> spec.addLabels(Label.newBuilder().setKey("a")), "labels");
        assertDenied("web:1", spec -> spec.setGlobal(GlobalMode.getDefaultInstance()), "replicated, global");
        assertDenied("web:1", port(8080), "endpoint.ports");
        assertDenied("web:1", port(8081), "endpoint.");
        assertDenied("other:1", spec -> spec, "task.container.image");
    }

    @Test
    void changesStopHooksButNotTheirUserOrPrivileges() throws RejectedException {
        LifecycleHook plain = LifecycleHook.newBuilder().addCommand("flush").setDir("/data").addEnv("A=1").build();
        LifecycleHook asRoot = LifecycleHook.newBuilder().addCommand("unmount").setUser("root").build();
        shop.cluster.updateCluster(cluster -> cluster.setHostAccess(true));
        shop.service("web", "web:1", hooks(asRoot)).deploySuccessfully();
        List<Task> tasks = List.copyOf(shop.state().tasksOfService(shop.storedService("web").getId()));

        assertDenied("web:1", hooks(), "task.pre_stop.user");
        assertDenied("web:1", hooks(asRoot, asRoot), "task.pre_stop.user");
        assertDenied("web:1", hooks(asRoot.toBuilder().setUser("admin").build()), "task.pre_stop.user");
        assertDenied("web:1", hooks(asRoot.toBuilder().setPrivileged(true).build()), "task.pre_stop.privileged");

        LifecycleHook edited = asRoot.toBuilder().addCommand("--all").build();
        shop.service("web", "web:1", hooks(plain, edited));
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.state().tasksOfService(shop.storedService("web").getId())).isEqualTo(tasks)
                .allSatisfy(task -> assertThat(ExpandedSpec.of(shop.state(), task).getPreStopList())
                        .containsExactly(plain, edited));
    }

    private static UnaryOperator<ServiceSpec.Builder> hooks(LifecycleHook... hooks) {
        return spec -> spec.setTask(spec.getTask().toBuilder().addAllPreStop(List.of(hooks)));
    }

    @Test
    void theImageLabelFollowsTheImageAndHoldsNothingElse() throws RejectedException {
        shop.service("web", "web:1", imageLabel("web:1")).deploySuccessfully();
        shop.updateManually("web", container(c -> c.setImage("web:hotfix"))).advance(30);

        assertDenied("web:2", imageLabel("../etc"), "labels");
        shop.service("web", "web:2", imageLabel("web:2"));
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("web=web:hotfix");
    }

    private static UnaryOperator<ServiceSpec.Builder> imageLabel(String value) {
        return spec -> spec.addLabels(Label.newBuilder().setKey("com.docker.stack.image").setValue(value));
    }

    @Test
    void deniesAFieldThatItDoesNotKnow() throws RejectedException {
        shop.deploySuccessfully();
        UnknownFieldSet later = UnknownFieldSet.newBuilder()
                .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build()).build();
        DeployStackRequest.Builder inStack = request();
        inStack.getStackBuilder().setUnknownFields(later);
        DeployStackRequest.Builder inPolicy = request();
        inPolicy.getStackBuilder().getServicesBuilder(0).getSpecBuilder().getUpdateBuilder().setUnknownFields(later);

        assertDenied(() -> deployFromCi(inStack), "(unknown field)", ONCE);
        assertThatThrownBy(() -> deployFromCi(inPolicy)).isInstanceOf(RejectedException.class);
    }

    @Test
    void deniesEverythingButServicesThatAnAdminDeployed() throws RejectedException {
        shop.config("site", "one", "web").service("db", "db:1").deploySuccessfully();
        shop.createStandalone("lookalike", "web:1", spec -> spec);
        DeployStackRequest.Builder otherStack = request();
        otherStack.getStackBuilder().setName("Shop");
        DeployStackRequest.Builder network = request();
        network.getStackBuilder().addNetworksBuilder().setName("shop_back");
        DeployStackRequest.Builder secret = request();
        secret.getStackBuilder().addSecretsBuilder().setName("shop_key");

        assertDenied(() -> deployFromCi(otherStack), "only for stack shop");
        assertDenied(() -> deployFromCi(network), "network shop_back", ONCE);
        assertDenied(() -> deployFromCi(secret), "secret shop_key", ONCE);
        assertDenied(() -> deployFromCi(request().setPrune(true)), "prune", ONCE);
        shop.login("db", "password");
        assertDenied(this::deployFromCi, "service shop_db: registry_login", ONCE);
        shop.service("db", "db:1", "web");
        assertDenied(this::deployFromCi, "service shop_db: depends_on", ONCE);
        shop.without("db").service("lookalike", "web:2",
                spec -> spec.addAllLabels(StackLabel.withStack(List.of(), "shop")));
        assertDenied(this::deployFromCi, "service shop_lookalike: is not a service of stack shop", ONCE);
    }

    @Test
    void keepsAServiceThatIsMissingFromTheFileAndItsDependencies() throws RejectedException {
        shop.service("worker", "worker:1", "web").deploySuccessfully();

        shop.without("worker").service("web", "web:2");
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        shop.service("worker", "worker:2", "web");
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void changesNoBackupPolicy() throws RejectedException {
        StackVolume.Builder volume = StackVolume.newBuilder().setName("data");
        volume.getBackupPolicyBuilder().getScheduleBuilder().setCron("17 3 * * *");
        shop.deploySuccessfully().service("web", "web:2");
        shop.deploy(false, shop.stackSpec().toBuilder().addVolumes(volume).build());
        shop.runToEnd();
        assertDenied(this::rollBackFromCi, "rollback: replaced_backup_policies", ONCE);

        deployFromCi(request().setStack(shop.stackSpec().toBuilder().addVolumes(volume)));
        shop.service("web", "web:3");
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(BackupRecords.find(shop.state(), "data").flatMap(BackupRecords::policy)).isPresent();

        volume.getBackupPolicyBuilder().addBefore("true");
        assertDenied(() -> deployFromCi(request().setStack(shop.stackSpec().toBuilder().addVolumes(volume))),
                "volume data: backup_policy", ONCE);
    }

    @Test
    void limitsReplicasSurgeAndJobs() throws RejectedException {
        shop.service("big", "big:1", replicas(6)).service("batch", "batch:1", job()).deploy();
        shop.advance(10).completeJob("batch").runToEnd();

        assertDenied("web:1", replicas(5), "replicated.replicas: 5 exceeds this certificate's limit of 4");
        assertDenied("web:1", spec -> replicas(3).apply(spec).setRollback(UpdateConfig.newBuilder()
                .setOrder(UpdateConfig.Order.AUTO).setParallelism(Share.newBuilder().setCount(0))),
                "replicated.replicas: 3, plus 3 extra tasks during an update or rollback, exceeds");
        shop.service("web", "web:1", replicas(4)).service("batch", "batch:1",
                spec -> spec.setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(5)));
        assertDenied(this::deployFromCi, "replicated_job.total_completions: 5");

        shop.service("batch", "batch:1", job()).service("big", "big:2", replicas(5));
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("big").getReplicated().getReplicas()).isEqualTo(6);
    }

    @Test
    void overlapsNoTasksThatWriteOneVolume() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> volume = mount(Mount.Type.VOLUME, "data", 1);
        UpdateConfig startFirst = UpdateConfig.newBuilder().setOrder(UpdateConfig.Order.START_FIRST).build();
        shop.service("web", "web:1", volume).service("spare", "web:1", mount(Mount.Type.VOLUME, "data", 0))
                .service("shard", "db:1", mount(Mount.Type.VOLUME, "d{{.Task.Slot}}", 1)).deploySuccessfully();

        assertDenied("web:1", spec -> volume.apply(spec).setUpdate(startFirst), "update.order");
        assertDenied("web:1", spec -> volume.apply(spec).setRollback(startFirst), "rollback.order");
        assertDenied("web:1", mount(Mount.Type.VOLUME, "data", 2), "replicated.replicas: more tasks would write");
        shop.service("web", "web:2", volume).service("spare", "web:1", volume);
        assertDenied(this::deployFromCi, "service shop_spare: replicated.replicas: more tasks would write to data");

        shop.without("spare").service("shard", "db:1", mount(Mount.Type.VOLUME, "d{{.Task.Slot}}", 2));
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void pushesAndRunsOnlyItsOwnImages() throws RejectedException {
        shop.deploySuccessfully();
        push("own", 'a', "shop");
        push("shared", 'b', "shop");
        push("web:theirs", 'c', "billing");
        push("web:manual", 'd');
        deployOtherStack("shared", spec -> spec);
        DeployerImages images = new DeployerImages(shop.state(), "shop");

        ByteString config = ByteString.copyFromUtf8("{}");
        PutImageRequest.Builder push = PutImageRequest.newBuilder().setName("docker.io/library/own:latest")
                .setContent(ImageContent.newBuilder()
                        .setDigest("sha256:" + Hashing.sha256().hashBytes(config.toByteArray())))
                .setOrigin(ImageOrigin.newBuilder().addStacks("billing")).setConfig(config);
        assertThat(images.checkPush(push.build()).getOrigin().getStacksList()).containsExactly("shop");
        push.getContentBuilder().setDigest(digest('c'));
        assertDenied(() -> images.checkPush(push.build()), "must send the config that has the image's digest");
        assertDenied(() -> images.checkPush(push.clearConfig().build()), "must send the config");
        assertDenied(() -> images.requirePushable("own:4f2a9c1"), "cannot push a new tag: keep the name own:latest");
        for (String name : List.of("own:2", "shared", "web:theirs", "web:manual", "web:1")) {
            assertDenied(() -> images.requirePushable(name), "image " + name, ONCE);
        }
        assertDenied("shared", pushed('b'), "task.container.image");
        shop.service("web", "web:theirs", pushed('c'));
        assertDenied(this::deployFromCi, "service shop_web: task.container.image", "specify its digest");
        assertDenied("own", spec -> spec, "task.container.image");
        shop.service("web", "web:manual", pushed('d'));
        assertThat(deployFromCi(request()).getRolloutIndex()).isPositive();
        shop.service("web", "own", pushed('a'));
        assertThat(deployFromCi(request()).getRolloutIndex()).isPositive();
    }

    @Test
    void aRollbackPassesTheSameList() throws RejectedException {
        shop.service("web", "web:1", mount(Mount.Type.BIND, "/srv", 1)).deploySuccessfully();
        shop.service("web", "web:2").deploySuccessfully();
        assertDenied(this::rollBackFromCi, "rollback of service shop_web: task.container.mounts", ONCE);
        shop.service("web", "proxy:1").deploySuccessfully();
        assertDenied(this::rollBackFromCi, "task.container.image", ONCE);
        shop.service("db", "db:1").deploySuccessfully();
        assertDenied(this::rollBackFromCi, "shop_db: its removal", ONCE);
        shop.config("site", "one", "web").deploySuccessfully().config("site", "two", "web").deploySuccessfully();
        assertDenied(this::rollBackFromCi, "secrets, configs or networks", ONCE);

        shop.service("db", "db:2").deploySuccessfully();
        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void noLaterStepRestoresWhatAnAdminHasTakenAwayMeanwhile() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> bind = mount(Mount.Type.BIND, "/srv", 1);
        shop.service("db", "db:1", bind).service("web", "web:1", bind, "db").deploySuccessfully();
        shop.service("db", "db:2", bind).service("web", "web:2", bind, "db");
        deployFromCi(request());

        shop.updateManually("db", container(ContainerSpec.Builder::clearMounts));
        shop.updateManually("web", container(ContainerSpec.Builder::clearMounts));

        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED);
        assertThat(shop.view().getMessage()).contains("shop_db: task.container.mounts");
        assertThat(List.of(shop.spec("db"), shop.spec("web")))
                .allMatch(spec -> spec.getTask().getContainer().getMountsCount() == 0);
        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void waitsForTheChangesOfAnAdmin() throws RejectedException {
        shop.service("web", "web:1", mount(Mount.Type.BIND, "/srv", 1)).deploySuccessfully().advance(30);
        shop.updateManually("web", container(ContainerSpec.Builder::clearMounts)).service("web", "web:2");
        assertDenied(this::deployFromCi, "task.container.mounts: an admin's change has not been rolled out");

        shop.deploy();
        assertDenied(this::deployFromCi, "an admin's deployment is in progress");
        assertDenied(this::rollBackFromCi, "an admin's deployment is in progress");

        shop.runToEnd();
        assertThat(deployFromCi(request()).getRolloutIndex()).isZero();
    }

    @Test
    void fixesAJobThatARollbackHasStopped() throws RejectedException {
        shop.service("migrate", "job:1", job()).deploy();
        shop.advance(10).completeJob("migrate").runToEnd();
        shop.service("migrate", "job:2", job());
        deployFromCi(request());
        assertThat(rollBackFromCi()).as("before the job starts")
                .isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);

        shop.service("migrate", "job:3", job());
        deployFromCi(request());
        shop.advance(10);
        shop.state().tasksOfService(shop.storedService("migrate").getId()).stream().filter(TaskStates::isRunning)
                .toList().forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));
        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("migrate").getTask().getRestart().getCondition()).isEqualTo(RestartPolicy.Condition.NONE);

        shop.without("migrate");
        assertDenied(this::deployFromCi, "service shop_migrate: its removal");
        shop.service("migrate", "job:4", job());
        deployFromCi(request());
        assertThat(shop.advance(10).completeJob("migrate").runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void aRevocationAppliesToADecisionThatIsAlreadyPrepared() throws RejectedException {
        shop.deploySuccessfully().service("web", "web:2");
        RestrictedDeployment deployment = new RestrictedDeployment(request().build(), KEY, shop::nextId, "deployer ci");
        deployment.check(shop.state());

        setCertificates(certificate(Duration.ofDays(30)).setRevoked(true));

        assertDenied(() -> shop.decide(deployment.with(Map.of())), "was revoked");
    }

    @Test
    void seesNothingOfAStackThatSharesAConfigOrTakesItsPort() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> large = spec -> {
            spec.getTaskBuilder().addPortsBuilder().setTargetPort(80).setPublishedPort(80)
                    .setMode(PortConfig.PublishMode.HOST);
            return replicas(2).apply(spec);
        };
        shop.config("site", "one", "web").deploySuccessfully();
        deployOtherStack("api:1",
                spec -> container(c -> c.addConfigsBuilder().setConfigName("shop_site")).apply(large.apply(spec)));
        shop.service("edge", "edge:1", large).config("site", "two", "web").deploy();
        shop.advance(30);
        assertThat(shop.view().toString()).contains("billing");

        ClusterState visible = StackIsolation.of(shop.state(), "shop");

        assertThat(visible.records().toList().toString()).contains("shop_web").doesNotContain("billing");
        assertThat(new StackViews(visible, shop.cluster.now()).view("shop").toString())
                .contains("is held by another service")
                .doesNotContain("billing");
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all();
    }

    @Test
    void warnsWhenTheStackHasOrGetsAccessToItsHosts() throws RejectedException {
        assertThat(shop.deploy().getWarningsList()).isEmpty();
        assertThat(HostExposure.warningsAtIssue(shop.state(), "shop")).isEmpty();

        shop.service("web", "web:1", mount(Mount.Type.BIND, "/srv", 1));
        assertThat(shop.deploy().getWarningsList()).containsExactly("service shop_web: gets access to its hosts"
                + " (bind mount of /srv), and so does whoever holds the deploy certificate ci");
        assertThat(HostExposure.warningsAtIssue(shop.state(), "shop")).singleElement().asString()
                .startsWith("service shop_web has access to its hosts (bind mount of /srv)");
        assertThat(shop.service("web", "web:2", mount(Mount.Type.BIND, "/srv", 1)).deploy().getWarningsList())
                .isEmpty();
    }

    @Test
    void explainsAnExpiryAWeekAheadUntilTheCertificateIsReplacedOrRevoked() {
        setCertificates(certificate(Duration.ofDays(8)));
        assertThat(explain()).isEmpty();

        setCertificates(certificate(Duration.ofDays(6)));
        assertThat(explain()).singleElement().satisfies(problem -> {
            assertThat(problem.getCause()).isEqualTo("deploy-certificate-expiring");
            assertThat(problem.getUrgency()).isEqualTo(Urgency.URGENCY_WAITS);
            assertThat(problem.getSummary()).startsWith("the deploy certificate ci of stack shop expires at ");
            assertThat(problem.getCommand())
                    .isEqualTo("mure swarm client-certificate --role deploy --stack shop --max-replicas 4 -o FILE ci");
        });

        setCertificates(certificate(Duration.ofDays(6)), certificate(Duration.ofDays(30)));
        assertThat(explain()).isEmpty();
        setCertificates(certificate(Duration.ofDays(6)).setRevoked(true));
        assertThat(explain()).isEmpty();
        setCertificates(certificate(Duration.ofDays(2)).setRenewableFor(Durations.fromDays(3)));
        assertThat(explain()).isEmpty();
    }

    @Test
    void aDenialSaysWhatWasChangedByHand() throws RejectedException {
        shop.service("db", "db:1").deploySuccessfully().service("web", "web:2").deploySuccessfully();
        assertDenied("web:3", mount(Mount.Type.BIND, "/srv", 1), "task.container.mounts");
        assertThatThrownBy(this::deployFromCi).hasMessageNotContaining("by hand");

        shop.updateManually("web", spec -> {
            spec.getTaskBuilder().getResourcesBuilder().getLimitsBuilder().setMemoryBytes(1 << 30);
            return container(c -> c.addEnv("A=1")).apply(spec);
        }).advance(30).service("web", "web:3");
        assertDenied(this::deployFromCi, ONCE, "(changed by hand since the last deployment: limit-memory)");
        assertDenied(this::rollBackFromCi, "(changed by hand since the last deployment: limit-memory)");

        shop.decide(new RemoveService("shop_db"));
        assertDenied(this::deployFromCi, "service shop_db: was removed by hand", ONCE);
    }
}

package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import dev.mure.docker.SpecJson;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.FileKind;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Share;
import dev.mure.v1.SwarmUpdate;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateSwarmRequest;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that Spec, PreviousSpec, Version.Index and UpdateStatus of a service are returned as Docker Swarm returns them.
 */
class DockerSpecsTest extends HttpServerFixture {

    private static final String MINIMAL = """
            {"Name":"web","Labels":{},"TaskTemplate":{"ContainerSpec":{"Image":"web:1","Isolation":"default"},
             "ForceUpdate":0,"Runtime":"container"},"Mode":{"Replicated":{"Replicas":1}}}""";

    /** A spec that omits defaults, is not sorted, and has fields that Mure ignores. */
    private static final String FULL = """
            {"Name":"web","Labels":{"a":"1"},"TaskTemplate":{"ContainerSpec":{"Image":"web:1","Env":["B=2","UNSET"],
               "Privileges":{"CredentialSpec":null,"SELinuxContext":null,"NoNewPrivileges":true},"OpenStdin":true,
               "Mounts":[{"Type":"volume","Source":"data","Target":"/v","VolumeOptions":{}}],
               "Healthcheck":{"Test":["CMD","true"],"Interval":1000000000},"Isolation":"default"},
              "Resources":{"Limits":{"MemoryBytes":52428800}},
              "RestartPolicy":{"Condition":"on-failure","MaxAttempts":0,"Window":0},
              "Placement":{"Platforms":[{"Architecture":"amd64","OS":"linux"}]},"ForceUpdate":0,"Runtime":"container"},
             "Mode":{"Replicated":{"Replicas":2}},
             "UpdateConfig":{"Parallelism":2,"FailureAction":"pause","MaxFailureRatio":0.1,"Order":"start-first"},
             "EndpointSpec":{"Mode":"vip","Ports":[
              {"Protocol":"udp","TargetPort":53,"PublishedPort":5353,"PublishMode":"host"},
              {"Name":"http","Protocol":"tcp","TargetPort":80,"PublishMode":"ingress"}]}}""";

    /** A spec that a swarm runs, and that Mure stores in another form. */
    private static final String DUBIOUS = """
            {"Name":"web","Labels":{"":"x"},"TaskTemplate":{"ContainerSpec":{"Image":"web:1","Hostname":"a b",
               "StopSignal":"99","Hosts":["db","10.0.0.1  db"],"DNSConfig":{"Options":["rotate timeout:1"]},
               "Isolation":"default","Ulimits":[{"Name":"as","Hard":2,"Soft":1},{"Name":"as","Hard":4,"Soft":3}]},
              "Resources":{"Reservations":{"GenericResources":[{"DiscreteResourceSpec":{"Kind":"a/b"}}]}},
              "ForceUpdate":0,"Runtime":"container"},
             "Mode":{"Replicated":{"Replicas":1}},
             "EndpointSpec":{"Mode":"vip","Ports":[{"Protocol":"tcp","PublishedPort":81,"PublishMode":"ingress"},
              {"Protocol":"tcp","TargetPort":80,"PublishMode":"host"},
              {"Protocol":"tcp","TargetPort":80,"PublishMode":"host"}]}}""";

    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void connect() {
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void disconnect() {
        channel.shutdownNow();
    }

    @ParameterizedTest
    @ValueSource(strings = {MINIMAL, FULL, DUBIOUS})
    void returnsASpecAsItWasSent(String spec) throws IOException {
        post("/services/create", spec);

        assertThat(inspect().get("Spec").toString()).isEqualTo(json(spec).toString());
        assertThat(get("/services").getAsJsonArray().get(0).getAsJsonObject().get("Spec")).isEqualTo(json(spec));
        assertThat(inspect().keySet()).doesNotContain("PreviousSpec", "UpdateStatus");
    }

    @ParameterizedTest
    @ValueSource(strings = {MINIMAL, FULL, DUBIOUS})
    void changesNothingWhenASpecIsSentBackWithOrWithoutDefaults(String spec) throws IOException {
        post("/services/create", spec);
        ServiceSpec stored = view().getSpec();

        for (String path : List.of("/services/web", "/services/web?insertDefaults=true")) {
            JsonElement read = get(path).getAsJsonObject().get("Spec");
            update(read.toString());
            assertThat(inspect().get("Spec")).isEqualTo(read);
            assertThat(view().getSpec()).isEqualTo(stored);
            assertThat(view().getRevision()).isEqualTo(1);
        }
    }

    @Test
    void labelsSetChangeAndRemoveDomainsAndShares() throws IOException {
        String labelled = MINIMAL.replace("{}", """
                {"mure.domain.1":"a.test:80,tls=off","mure.update-shares":"10%"}""");
        post("/services/create", labelled);
        assertThat(inspect().get("Spec")).isEqualTo(json(labelled));
        updateWithMure(spec -> spec.getEndpointBuilder().addDomains(DomainText.parse("own.test:80,tls=off")));

        update(labelled.replace("a.test", "b.test").replace("10%", "20%"));
        assertThat(service().getEndpoint().getDomainsList()).map(DomainText::address)
                .containsExactly("b.test", "own.test");
        assertThat(service().getUpdate().getSharesList()).map(Share::getPercent).containsExactly(20);

        update(MINIMAL);
        assertThat(service().getEndpoint().getDomainsList()).map(DomainText::address).containsExactly("own.test");
        assertThat(service().getUpdate().getSharesList()).isEmpty();
        assertThat(view().getRevision()).isEqualTo(1);
    }

    @Test
    void aLabelSetsAndRemovesVolumeElsewhere() throws IOException {
        String labelled = MINIMAL.replace("{}", "{\"mure.volume-elsewhere\":\"true\"}");
        post("/services/create", labelled);
        assertThat(inspect().get("Spec")).isEqualTo(json(labelled));
        assertThat(view().getSpec().getTask().getPlacement().getVolumesElsewhere()).isTrue();

        update(labelled);
        assertThat(view().getRevision()).isEqualTo(1);

        update(MINIMAL);
        assertThat(view().getSpec().getTask().getPlacement().getVolumesElsewhere()).isFalse();
    }

    @Test
    void aRollbackKeepsAnAllowListAndAnUpdateThatRemovesItWarns() throws IOException {
        String open = MINIMAL.replace("{}", "{\"mure.domain\":\"a.test:80,tls=off\"}");
        post("/services/create", open);
        markStable();
        update(open.replace("tls=off", "tls=off,allow=::1").replace("web:1", "web:2"));

        post("/services/web/update?rollback=previous&version=" + version(), open);

        assertThat(view().getRevision()).isEqualTo(1);
        assertThat(service().getEndpoint().getDomains(0).getAllowList()).containsExactly("::1");
        assertThat(post("/services/web/update?version=" + version(), open).get("Warnings").toString())
                .contains("domain a.test loses its protection");
    }

    @Test
    void aConfigWithoutParallelismUpdatesAllTasksAtOnce() throws IOException {
        post("/services/create", MINIMAL.replace("\"Labels\":{}", "\"UpdateConfig\":{\"Delay\":1000}"));

        assertThat(view().getSpec().getUpdate().getParallelism()).isEqualTo(Share.newBuilder().setCount(0).build());
        assertThat(view().getSpec().getRollback().getParallelism().getCount()).isEqualTo(1);
        assertThat(inspect().getAsJsonObject("Spec").getAsJsonObject("UpdateConfig").get("Parallelism").getAsInt())
                .isZero();

        update(MINIMAL.replace("\"Labels\":{}", "\"RollbackConfig\":{}"));

        assertThat(view().getSpec().getUpdate().getParallelism().getCount()).isEqualTo(1);
        assertThat(view().getSpec().getRollback().getParallelism()).isEqualTo(Share.newBuilder().setCount(0).build());
    }

    @ParameterizedTest
    @ValueSource(strings = {MINIMAL, FULL, DUBIOUS})
    void returnsTheTemplateAsItWasSentAsTheSpecOfATask(String spec) throws IOException {
        post("/services/create", spec);
        manager.state.apply(Mutation.newBuilder()
                .setCreateTask(Task.newBuilder().setId("t1").setServiceId(view().getId()).setSlot(1).setRevision(1))
                .build());
        JsonObject template = json(spec).getAsJsonObject("TaskTemplate");
        template.remove("Runtime");

        JsonObject task = get("/tasks").getAsJsonArray().get(0).getAsJsonObject();

        assertThat(task.get("Spec")).isEqualTo(template);
        assertThat(get("/tasks/" + task.get("ID").getAsString()).getAsJsonObject().get("Spec")).isEqualTo(template);
    }

    @Test
    void showsTheIdOfTheFirstImportedSwarm() throws IOException {
        assertThat(importSwarmId("a".repeat(25))).isEqualTo("a".repeat(25));
        assertThat(importSwarmId("b".repeat(25))).isEqualTo("a".repeat(25));
    }

    @Test
    void keepsItsOwnSwarmIdOnceAStackExists() throws IOException {
        String own = get("/swarm").getAsJsonObject().get("ID").getAsString();
        post("/services/create",
                MINIMAL.replace("\"Labels\":{}", "\"Labels\":{\"com.docker.stack.namespace\":\"shop\"}"));

        assertThat(importSwarmId("a".repeat(25))).isEqualTo(own);
    }

    private String importSwarmId(String id) throws IOException {
        control.updateSwarm(UpdateSwarmRequest.newBuilder()
                .setSwarmUpdate(SwarmUpdate.newBuilder().setImportedSwarmId(id)).build());
        return get("/swarm").getAsJsonObject().get("ID").getAsString();
    }

    @Test
    void insertsDefaultsOnlyOnRequest() throws IOException {
        post("/services/create", MINIMAL);
        String policy =
                """
                {"Parallelism":1,"FailureAction":"pause","Monitor":5000000000,"MaxFailureRatio":0,"Order":"stop-first"}""";
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(json(client.get("/services/web?insertDefaults=true").text()).get("Spec")).isEqualTo(json("""
                    {"Name":"web","Labels":{},"TaskTemplate":{
                      "ContainerSpec":{"Image":"web:1","StopGracePeriod":10000000000,"DNSConfig":{},"Isolation":"default"},
                      "Resources":{},"RestartPolicy":{"Condition":"any","Delay":5000000000,"MaxAttempts":0},
                      "Placement":{},"ForceUpdate":0,"Runtime":"container"},
                     "Mode":{"Replicated":{"Replicas":1}},"UpdateConfig":P,"RollbackConfig":P}"""
                    .replace(":P", ":" + policy)));
            assertThat(json(client.get("/services/web?insertDefaults=false").text()).get("Spec"))
                    .isEqualTo(json(MINIMAL));
        }
    }

    @Test
    void aSpecCreatedByMureShowsDefaultsAndRoundTrips() throws IOException {
        createService("web");
        ServiceSpec stored = view().getSpec();
        JsonObject spec = inspect().getAsJsonObject("Spec");
        assertThat(spec.keySet()).contains("UpdateConfig", "RollbackConfig", "EndpointSpec");

        update(spec.toString());

        assertThat(view().getSpec()).isEqualTo(stored);
        assertThat(view().getRevision()).isEqualTo(1);
        assertThat(inspect().get("Spec")).isEqualTo(spec);
    }

    @Test
    void showsNetworksByIdInTheOrderInWhichTheyWereSent() throws IOException {
        String one = post("/networks/create", "{\"Name\":\"one\"}").get("Id").getAsString();
        String two = post("/networks/create", "{\"Name\":\"two\"}").get("Id").getAsString();
        for (List<String> ids : List.of(List.of(one, two), List.of(two, one))) {
            String networks = """
                    [{"Target":"%s","Aliases":["z","a"],"DriverOpts":{"x":"y"}},{"Target":"%s"}]"""
                    .formatted(ids.getFirst(), ids.getLast());
            post("/services/create",
                    MINIMAL.replace("\"Mode\"", "\"Networks\":" + networks.replace(one, "one") + ",\"Mode\""));

            assertThat(taskTemplate(inspect(), "Spec").get("Networks").toString()).isEqualTo(networks);
            assertThat(send("DELETE", "/services/web", "").status()).isEqualTo(200);
        }
    }

    /** dockerode puts the registry login into the request body. */
    @Test
    void doesNotStoreFieldsOutsideTheSpec() throws IOException {
        String login = "\"authconfig\":{\"username\":\"me\",\"password\":\"hunter2\"},";
        String spec = MINIMAL.replace("\"Mode\"", login + "\"Mode\"").replace("\"Image\"", login + "\"Image\"");
        post("/services/create", spec);
        update(spec);

        assertThat(service().toString() + revision()).doesNotContain("hunter2");
        assertThat(inspect().get("Spec")).isEqualTo(json(MINIMAL));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"OpenStdin\":\"yes\"", "\"Privileges\":{\"Seccomp\":{\"Profile\":\"{}\"}}"})
    void rejectsIgnoredFieldsThatClientsCouldNotReadBack(String field) throws IOException {
        RawHttp.FullResponse response =
                send("POST", "/services/create", MINIMAL.replace("\"Image\"", field + ",\"Image\""));

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("invalid JSON: TaskTemplate.ContainerSpec.");
        assertThat(manager.state.current().services()).isEmpty();
    }

    @Test
    void anUpdateThroughMureChangesOnlyTheModifiedFields() throws IOException {
        post("/services/create", FULL);
        updateWithMure(spec -> spec.getReplicatedBuilder().setReplicas(5));
        assertThat(inspect().get("Spec")).isEqualTo(json(FULL.replace("\"Replicas\":2", "\"Replicas\":5")));
        assertThat(inspect().get("PreviousSpec")).isEqualTo(json(FULL));

        updateWithMure(spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("web:2").getHealthBuilder().setRetries(9);
            spec.getRollbackBuilder().setDelay(Durations.fromNanos(7_000_000));
        });

        JsonObject expected = json(FULL.replace("\"Replicas\":2", "\"Replicas\":5").replace("web:1", "web:2")
                .replace("1000000000}", "1000000000,\"Retries\":9}"));
        expected.add("RollbackConfig", json("""
                {"Parallelism":1,"Delay":7000000,"FailureAction":"pause","Monitor":5000000000,"MaxFailureRatio":0,
                 "Order":"stop-first"}"""));
        assertThat(inspect().get("Spec")).isEqualTo(expected);
    }

    /** Terraform reads the ports from the endpoint. */
    @Test
    void showsTheEndpointAsSentWithItsAllocatedPorts() throws IOException {
        post("/services/create", FULL);

        JsonObject endpoint = inspect().getAsJsonObject("Endpoint");
        assertThat(endpoint.get("Spec")).isEqualTo(json(FULL).get("EndpointSpec"));
        assertThat(endpoint.get("Ports")).hasToString("""
                [{"Protocol":"udp","TargetPort":53,"PublishedPort":5353,"PublishMode":"host"},\
                {"Name":"http","Protocol":"tcp","TargetPort":80,"PublishedPort":30000,"PublishMode":"ingress"}]""");
    }

    @Test
    void keepsTheBindAddressOfAnAutoAssignedPort() throws IOException {
        post("/services/create", FULL);
        updateWithMure(spec -> spec.getEndpointBuilder().getPortsBuilder(0).setOnlyAt("127.0.0.1"));
        ServiceSpec stored = view().getSpec();

        update(inspect().get("Spec").toString());

        assertThat(view().getSpec()).isEqualTo(stored);
        assertThat(inspect().get("Endpoint").toString()).contains("\"PublishedPort\":30000");
    }

    @Test
    void showsTheVersionOfASecretThatMureRotated() throws IOException {
        String id = post("/secrets/create", "{\"Name\":\"b\",\"Data\":\"eA==\"}").get("ID").getAsString();
        String other = post("/secrets/create", "{\"Name\":\"a\",\"Data\":\"eA==\"}").get("ID").getAsString();
        String secret = """
                {"File":{"Name":"%1$s","UID":"0","GID":"0","Mode":256},"SecretID":"%2$s","SecretName":"%1$s"}""";
        String spec = MINIMAL.replace("\"Isolation\"",
                "\"Secrets\":[" + secret.formatted("b", id) + "," + secret.formatted("a", other) + "],\"Isolation\"");
        post("/services/create", spec);
        assertThat(inspect().get("Spec")).isEqualTo(json(spec));

        String rotated = control.updateFile(UpdateFileRequest.newBuilder().setKind(FileKind.FILE_KIND_SECRET)
                .setFile("b").setData(ByteString.copyFromUtf8("y")).build()).getId();

        assertThat(inspect().get("Spec").toString()).contains(rotated, other).doesNotContain(id, "UpdateConfig");
        assertThat(inspect().get("PreviousSpec")).isEqualTo(json(spec));
        update(inspect().get("Spec").toString());
        assertThat(view().getRevision()).isEqualTo(2);
    }

    @Test
    void acceptsAnyNumericOwnerAndAnyNameOfAPluginVolume() throws IOException {
        String id = post("/secrets/create", "{\"Name\":\"a\",\"Data\":\"eA==\"}").get("ID").getAsString();
        String spec = MINIMAL.replace("\"Isolation\"", """
                "Mounts":[{"Type":"volume","Source":"nas/../a?b#c%%d","Target":"/v",
                  "VolumeOptions":{"DriverConfig":{"Name":"nfs"}}}],
                "Secrets":[{"File":{"Name":"a","UID":"4000000000","GID":"-2","Mode":256},
                  "SecretID":"%s","SecretName":"a"}],
                "Isolation\"""".formatted(id));

        post("/services/create", spec);

        assertThat(inspect().get("Spec")).isEqualTo(json(spec));
        ContainerSpec stored = view().getSpec().getTask().getContainer();
        assertThat(stored.getMounts(0).getSource()).isEqualTo("nas/../a?b#c%d");
        assertThat(stored.getSecrets(0).getFile().getUid()).isEqualTo("4000000000");
        assertThat(stored.getSecrets(0).getFile().getGid()).isEqualTo("4294967294");
    }

    @Test
    void recordsANoOpUpdateAsAnUpdate() throws IOException {
        post("/services/create", MINIMAL);
        markStable();
        String second = MINIMAL.replace("web:1", "web:2");
        update(second);
        assertThat(inspect().get("PreviousSpec")).isEqualTo(json(MINIMAL));
        long version = version();

        update(second);

        assertThat(version()).isGreaterThan(version);
        assertThat(inspect().get("PreviousSpec")).isEqualTo(json(second));
        assertThat(get("/services").getAsJsonArray().get(0).getAsJsonObject().get("PreviousSpec"))
                .isEqualTo(json(second));
        assertThat(view().getRollbackTarget()).isEqualTo(1);
    }

    @Test
    void previousSpecKeepsTheOldPoliciesAlthoughTheRevisionIsUpdated() throws IOException {
        post("/services/create", FULL);
        update(FULL.replace("on-failure", "none").replace("\"OpenStdin\":true,", ""));

        assertThat(view().getRevision()).isEqualTo(1);
        assertThat(inspect().get("PreviousSpec")).isEqualTo(json(FULL));
        assertThat(inspect().get("Spec").toString()).contains("\"none\"").doesNotContain("OpenStdin");
    }

    @Test
    void doesNotAffectTheControlApi() throws IOException {
        post("/services/create", FULL);
        long version = version();

        assertThat(updateWithMure(_ -> {}).getEffect()).isEqualTo(UpdateServiceResponse.Effect.UNCHANGED);
        assertThat(version()).isEqualTo(version);
        assertThat(view().hasDocker()).isFalse();
        assertThat(view().getSpec().getTask().getContainer().getHealth().getRetries()).isEqualTo(3);
        assertThat(control.listRevisions(ListRevisionsRequest.newBuilder().setService("web").build()).toString())
                .doesNotContain("sent_fields");
    }

    @Test
    void swapsTheSpecsInAManualRollback() throws IOException {
        String bad = rollOutABadRevision();

        post("/services/web/update?rollback=previous&version=" + version(), bad);

        assertThat(inspect().get("Spec")).isEqualTo(json(FULL));
        assertThat(inspect().get("PreviousSpec")).isEqualTo(json(bad));
        assertThat(updateState()).hasValue("rollback_started");
        setRolloutState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(updateState()).hasValue("rollback_completed");
    }

    @Test
    void restoresTheTargetPortsInAManualRollback() throws IOException {
        post("/services/create", FULL);
        markStable();
        String moved = FULL.replace("web:1", "web:2").replace("\"TargetPort\":80", "\"TargetPort\":81");
        update(moved);

        post("/services/web/update?rollback=previous&version=" + version(), moved);

        assertThat(service().getEndpoint().getPortsList()).extracting(IngressPort::getTargetPort).containsExactly(80);
        assertThat(inspect().get("Spec").toString()).contains("\"TargetPort\":80").doesNotContain("\"TargetPort\":81");
    }

    @Test
    void clearsTheStatusOfAnAutomaticRollbackWithTheNextUpdate() throws IOException {
        rollOutABadRevision();
        rollBackAutomatically();
        setRolloutState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(inspect().get("Spec")).isEqualTo(json(FULL));
        assertThat(inspect().keySet()).doesNotContain("PreviousSpec");
        assertThat(updateState()).hasValue("rollback_completed");

        update(FULL);

        assertThat(updateState()).isEmpty();
        assertThat(view().getRollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    @Test
    void reportsAnUpdateDuringARollbackAsAnUpdate() throws IOException {
        rollOutABadRevision();
        rollBackAutomatically();

        update(FULL);

        assertThat(updateState()).hasValue("updating");
        setRolloutState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(updateState()).hasValue("completed");
    }

    /** An older leader copies the record of the last update unchanged, because it does not support that field. */
    @Test
    void reportsARollbackStartedAfterTheLastRecordedUpdate() throws IOException {
        post("/services/create", FULL);
        update(FULL);
        markStable();
        manager.state.apply(Mutation.newBuilder().setPutRevision(revision().toBuilder().setNumber(2).setStable(false)
                .clearSentFields().setImageDigest("sha256:" + "a".repeat(64)).setTagMoved(true)).build(),
                Mutation.newBuilder().setPutService(service().toBuilder().setRevision(2)).build());
        assertThat(taskTemplate(inspect(), "Spec").get("RestartPolicy").toString()).contains("\"Delay\"");

        rollBackAutomatically();

        assertThat(updateState()).hasValue("rollback_started");
    }

    @Test
    void showsTheRollbackTargetOfAServiceUpdatedByAnOlderVersion() throws IOException {
        rollOutABadRevision();
        manager.state.apply(Mutation.newBuilder().setPutService(service().toBuilder().clearPrevious()).build());

        assertThat(taskTemplate(inspect(), "PreviousSpec").toString()).contains("\"web:1\"");
    }

    @Test
    void appliesPrivilegesOnlyAsFarAsTheClusterAllows() throws IOException {
        String spec = withPrivileges("{'NoNewPrivileges':true,'Seccomp':{'Mode':'custom','Profile':'e30='},"
                + "'AppArmor':{'Mode':'disabled'},'SELinuxContext':{'Type':'spc_t'}}");
        String laxer = withPrivileges("{'NoNewPrivileges':true,'AppArmor':{'Mode':'disabled'}}");
        assertThat(send("POST", "/services/create", spec).text()).contains("seccomp=profile-", "cannot be applied");
        assertThat(post("/services/create", laxer).get("Warnings").toString()).contains("swarm update --host-access");
        assertThat(send("POST", "/services/web/update?version=" + version(), spec).text())
                .contains("cannot be applied");
        enableHostAccess();

        update(inspect().get("Spec").toString());
        assertThat(securityOptions()).containsExactly("no-new-privileges");

        update(spec);
        assertThat(securityOptions())
                .containsExactly("apparmor=unconfined", "label=type:spc_t", "no-new-privileges", "seccomp={}");
        assertThat(taskTemplate(inspect(), "Spec").toString()).contains("\"Profile\":\"e30=\"", "\"Type\":\"spc_t\"");
    }

    @Test
    void keepsTheSecurityOptionsThatDockerCannotExpress() throws IOException {
        enableHostAccess();
        post("/services/create", withPrivileges("{'NoNewPrivileges':true}"));
        updateWithMure(spec -> spec.getTaskBuilder().getContainerBuilder().addSecurityOptions("apparmor=mine"));

        update(MINIMAL);

        assertThat(securityOptions()).containsExactly("apparmor=mine");
    }

    @Test
    void doesNotActivatePrivilegesThatAnEarlierReleaseStoredForDisplay() throws Exception {
        post("/services/create", MINIMAL);
        SpecJson sent = SpecJson.fromRequest(json(withPrivileges("{'Seccomp':{'Mode':'unconfined'}}")));
        manager.state.apply(Mutation.newBuilder().setPutRevision(revision().toBuilder().addAllSentFields(
                SpecJson.of(view().getSpec(), 1).diff(sent).stream().filter(SpecJson::isPrivileges).toList())).build());
        enableHostAccess();

        JsonObject response = post("/services/web/update?version=" + version(), inspect().get("Spec").toString());

        assertThat(response.get("Warnings").toString()).contains("--security-opt-add", "seccomp=unconfined");
        assertThat(securityOptions()).isEmpty();
        assertThat(view().getRevision()).isEqualTo(1);
    }

    private static String withPrivileges(String privileges) {
        return MINIMAL.replace("\"Isolation\"", "\"Privileges\":" + privileges.replace('\'', '"') + ",\"Isolation\"");
    }

    private void enableHostAccess() {
        UpdateSwarmRequest.Builder request = UpdateSwarmRequest.newBuilder();
        request.getSwarmUpdateBuilder().setHostAccess(true);
        var _ = control.updateSwarm(request.build());
    }

    private List<String> securityOptions() {
        return view().getSpec().getTask().getContainer().getSecurityOptionsList();
    }

    private String rollOutABadRevision() throws IOException {
        post("/services/create", FULL);
        markStable();
        String bad = FULL.replace("web:1", "web:bad").replace("\"OpenStdin\":true,", "");
        update(bad);
        return bad;
    }

    private void rollBackAutomatically() {
        manager.state.advance(Duration.ofSeconds(1));
        ClusterState state = manager.state.current();
        manager.state.apply(Rollback.to(state, service(), state.revision(service().getId(), 1).orElseThrow(), "failed",
                manager.state.nowMillis()), Optional.empty());
    }

    private void markStable() {
        manager.state.apply(Mutation.newBuilder().setPutRevision(revision().toBuilder().setStable(true)).build());
    }

    private void setRolloutState(RolloutState state) {
        Rollout rollout = manager.state.current().rollout(service().getId()).orElseThrow();
        manager.state.apply(Mutation.newBuilder().setPutRollout(rollout.toBuilder().setState(state)).build());
    }

    private Optional<String> updateState() throws IOException {
        return Optional.ofNullable(inspect().getAsJsonObject("UpdateStatus"))
                .map(status -> status.get("State").getAsString());
    }

    private UpdateServiceResponse updateWithMure(Consumer<ServiceSpec.Builder> change) {
        ServiceSpec.Builder spec = view().getSpec().toBuilder();
        change.accept(spec);
        return control.updateService(UpdateServiceRequest.newBuilder().setService("web")
                .setSpecVersion(view().getSpecVersion()).setSpec(spec).build());
    }

    private ServiceView view() {
        return control.getService(GetServiceRequest.newBuilder().setService("web").build()).getService();
    }

    private Service service() {
        return manager.state.current().serviceByName("web").orElseThrow();
    }

    private Revision revision() {
        return manager.state.current().currentRevision(service()).orElseThrow();
    }

    private JsonObject inspect() throws IOException {
        return get("/services/web").getAsJsonObject();
    }

    private long version() throws IOException {
        return inspect().getAsJsonObject("Version").get("Index").getAsLong();
    }

    private void update(String spec) throws IOException {
        post("/services/web/update?version=" + version(), spec);
    }

    private JsonObject post(String path, String body) throws IOException {
        RawHttp.FullResponse response = send("POST", path, body);
        assertThat(response.status()).as(response.text()).isBetween(200, 201);
        return json(response.text());
    }

    private static JsonObject taskTemplate(JsonObject service, String spec) {
        return service.getAsJsonObject(spec).getAsJsonObject("TaskTemplate");
    }

    private static JsonObject json(String text) {
        return JsonParser.parseString(text).getAsJsonObject();
    }
}

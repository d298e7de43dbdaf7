package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.features.MethodRules;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.docker.DockerApi;
import dev.mure.trust.OperatorRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ExportStackRequest;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.PlanStackRollbackRequest;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.RenewClientCertificateRequest;
import dev.mure.v1.RollBackStackRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a deploy certificate over TLS against the real handlers, in a cluster that has a second stack. */
class DeployerAccessTest extends HttpServerFixture {

    private static final TestOperator CI = InMemoryManager.TRUST.operator("ci", OperatorRole.DEPLOY);

    @BeforeEach
    void deployTwoStacks() throws IOException {
        for (String stack : List.of("shop", "billing")) {
            assertThat(call(ADMIN, deployment(stack, "web:1")).status()).isEqualTo(200);
        }
        assertThat(call(ADMIN, issue(CI, "ci")).status()).isEqualTo(200);
    }

    private static IssueClientCertificateRequest issue(TestOperator holder, String name) {
        return IssueClientCertificateRequest.newBuilder().setName(name).setRenewable(true)
                .setRole(dev.mure.v1.OperatorRole.OPERATOR_ROLE_DEPLOY).setPublicKey(publicKey(holder))
                .setDeployScope(DeployScope.newBuilder().setStack("shop")).build();
    }

    private static ByteString publicKey(TestOperator holder) {
        return ByteString.copyFrom(holder.keys().getPublic().getEncoded());
    }

    private static DeployStackRequest deployment(String stack, String image) {
        return DeployStackRequest.newBuilder().setStack(StackSpec.newBuilder().setName(stack)
                .addServices(StackService.newBuilder().setSpec(SpecSamples.redis(stack + "_web", image)))).build();
    }

    private RawHttp.FullResponse call(TestOperator caller, Message request) throws IOException {
        try (RawHttp client = connectAs(caller)) {
            return client.post("/mure.v1.Control/" + MethodRules.methodOf(request), "application/proto",
                    request.toByteArray());
        }
    }

    @Test
    void everyDockerRouteAndTheMetricsAreClosed() throws IOException {
        List<String> routes = new ArrayList<>(new DockerApi(new Random(1)).routes());
        assertThat(routes).hasSizeGreaterThan(30);
        routes.add("GET /metrics");

        for (String route : routes) {
            String[] parts = route.replaceAll("\\*+", "shop_web").split(" ", 2);
            try (RawHttp client = connectAs(CI)) {
                client.send(parts[0], parts[1], "", new byte[0]);
                assertThat(client.readHead().status()).as(route).isEqualTo(403);
            }
        }
    }

    @Test
    void aPlanTokenWorksForItsStackAndGrantsNoOther() throws IOException {
        // A deployer has to wait for an admin's deployment.
        NamedObject.Builder shop =
                manager.state.current().objectNamed(NamedObject.KindCase.STACK, "shop").orElseThrow().toBuilder();
        shop.getStackBuilder().getRolloutBuilder().setState(RolloutState.ROLLOUT_STATE_COMPLETED);
        manager.state.apply(Mutation.newBuilder().setPutObject(shop).build());

        for (String stack : List.of("shop", "billing")) {
            DeployStackRequest.Builder request = deployment(stack, "web:2").toBuilder();
            String token = PlanStackResponse.parseFrom(
                    call(ADMIN, PlanStackRequest.newBuilder().setDeployment(request).build()).body()).getPlanToken();
            boolean own = stack.equals("shop");

            assertThat(call(CI, request.setPlanToken("0".repeat(token.length())).build()).status())
                    .isEqualTo(own ? 409 : 403);
            assertThat(call(CI, request.setPlanToken(token).build()).status()).isEqualTo(own ? 200 : 403);
        }
    }

    @Test
    void listsShowOnlyItsStack() throws IOException {
        for (Message request : List.of(ListServicesRequest.getDefaultInstance(),
                ListStacksRequest.getDefaultInstance())) {
            assertThat(call(ADMIN, request).text()).contains("billing");
            assertThat(call(CI, request).text()).contains("shop").doesNotContain("billing");
        }
    }

    @Test
    void anotherStackDoesNotExistForIt() throws IOException {
        for (Message request : List.of(GetServiceRequest.newBuilder().setService("billing_web").build(),
                ListTasksRequest.newBuilder().addServices("billing_web").build(),
                ListRevisionsRequest.newBuilder().setService("billing_web").build(),
                ExportStackRequest.newBuilder().setStack("billing").build(),
                ListStacksRequest.newBuilder().addNames("billing").build())) {
            assertThat(call(ADMIN, request).status()).as("%s", request).isEqualTo(200);
            assertThat(call(CI, request).status()).as("%s", request).isEqualTo(404);
        }
        for (ReadLogsRequest request : List.of(ReadLogsRequest.newBuilder().setStack("billing").build(),
                ReadLogsRequest.newBuilder().setTarget("billing_web").build())) {
            try (RawHttp client = connectAs(CI)) {
                assertThat(client.post("/mure.v1.Control/ReadLogs", "application/connect+proto",
                        envelope(request.toByteArray())).text()).contains("not_found");
            }
        }
    }

    @Test
    void theLogsOfARolledBackServiceAreFoundOnlyByItsOwnStack() throws IOException {
        Cluster.Builder cluster = manager.state.current().cluster().orElseThrow().toBuilder();
        for (String stack : List.of("shop", "billing")) {
            cluster.addRolledBackServicesBuilder().setId(stack + "api").setName(stack + "_api").setStack(stack);
        }
        manager.state.apply(Mutation.newBuilder().setPutCluster(cluster).build());

        assertThat(readLogs(ADMIN, "billing_api", "error")).doesNotContain("not_found");
        assertThat(readLogs(CI, "shop_api", "error")).doesNotContain("not_found");
        assertThat(readLogs(CI, "billing_api", "error")).contains("not_found");
        assertThat(readLogs(CI, "shop_api", "")).contains("not_found", "mure service logs --since 24h shop_api");
        assertThat(readLogs(CI, "billing_api", "")).contains("not_found").doesNotContain("--since");
    }

    private String readLogs(TestOperator caller, String target, String grep) throws IOException {
        ReadLogsRequest.Builder request = ReadLogsRequest.newBuilder().setTarget(target).setWithRetainedFailures(true);
        request.getRangeBuilder().setGrep(grep);
        try (RawHttp client = connectAs(caller)) {
            return client.post("/mure.v1.Control/ReadLogs", "application/connect+proto",
                    envelope(request.build().toByteArray())).text();
        }
    }

    @Test
    @Timeout(30)
    void aFollowedLogEndsAfterARevocation() throws IOException {
        startTask("before");
        ReadLogsRequest.Builder request = ReadLogsRequest.newBuilder().setStack("shop");
        request.getRangeBuilder().setFollow(true);
        try (RawHttp client = connectAs(CI)) {
            client.send("POST", "/mure.v1.Control/ReadLogs", "application/connect+proto",
                    envelope(request.build().toByteArray()));
            RawHttp.ChunkedBody body = client.streamBody(client.readHead());
            assertThat(client.readFrame(body).text()).contains("before");

            revoke();
            startTask("afterwards");

            RawHttp.Frame frame;
            do {
                frame = client.readFrame(body);
                assertThat(frame.text()).doesNotContain("afterwards");
            } while (frame.flags() != StreamFrame.END_OF_STREAM);
            assertThat(frame.text()).contains("permission_denied", "was revoked");
        }
    }

    @Test
    @Timeout(30)
    void watchesOnlyItsOwnServicesUntilARevocation() throws IOException {
        WatchServiceRequest own = WatchServiceRequest.newBuilder().setService("shop_web").build();
        try (RawHttp other = connectAs(CI); RawHttp diagnoses = connectAs(CI); RawHttp client = connectAs(CI)) {
            assertThat(other.readFrame(watch(other, own.toBuilder().setService("billing_web").build())).text())
                    .contains("not_found");
            assertThat(diagnoses.readFrame(watch(diagnoses, own.toBuilder().setChanges(true).build())).text())
                    .contains("permission_denied");
            RawHttp.ChunkedBody body = watch(client, own);
            assertThat(client.readFrame(body).text()).contains("web:1");

            revoke();
            startTask("afterwards");

            assertThat(client.readFrame(body).text()).contains("permission_denied", "was revoked");
        }
    }

    private RawHttp.ChunkedBody watch(RawHttp client, WatchServiceRequest request) throws IOException {
        client.send("POST", "/mure.v1.Control/WatchService", "application/connect+proto",
                envelope(request.toByteArray()));
        return client.streamBody(client.readHead());
    }

    private void revoke() {
        Cluster.Builder cluster = manager.state.current().cluster().orElseThrow().toBuilder();
        cluster.getClientCertificatesBuilder(0).setRevoked(true);
        manager.state.apply(Mutation.newBuilder().setPutCluster(cluster).build());
    }

    private void startTask(String id) {
        Task.Builder task = Task.newBuilder().setId(id).setSlot(1).setRevision(1).setNodeId("m1")
                .setServiceId(manager.state.current().serviceByName("shop_web").orElseThrow().getId());
        task.getStatusBuilder().setState(TaskState.TASK_STATE_RUNNING).getContainerBuilder();
        manager.state.apply(Mutation.newBuilder().setCreateTask(task).build());
    }

    @Test
    void issuingWarnsOfANodeWithoutIsolation() throws IOException {
        assertThat(call(ADMIN, issue(CI, "ci")).text()).doesNotContain("without isolation");
        manager.state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId("n1").setName("bare")).build(),
                Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n1")
                        .setDescription(NodeMutations.agent().setRuntime("process"))).build());

        assertThat(call(ADMIN, issue(CI, "ci")).text()).contains("node bare runs tasks without isolation");
    }

    @Test
    void cannotChangeAnotherStackOrPushAnImage() throws IOException {
        for (Message request : List.of(deployment("billing", "web:2"),
                PlanStackRequest.newBuilder().setDeployment(deployment("billing", "web:2")).build(),
                RollBackStackRequest.newBuilder().setStack("billing").build(),
                PlanStackRollbackRequest.newBuilder()
                        .setRollback(RollBackStackRequest.newBuilder().setStack("billing").setToDeployment(1)).build(),
                PutImageRequest.newBuilder().setName("web:1").build())) {
            assertThat(call(CI, request).status()).as("%s", request).isEqualTo(403);
        }
    }

    @Test
    void aCertificateWithoutARecordHasNoAccess() throws IOException {
        RawHttp.FullResponse response = call(InMemoryManager.TRUST.operator("ci", OperatorRole.DEPLOY),
                ListServicesRequest.getDefaultInstance());

        assertThat(response.status()).isEqualTo(403);
        assertThat(response.text()).contains("is not known to the cluster");
    }

    @Test
    void renewsOnlyItsOwnCertificate() throws IOException {
        TestOperator namesake = InMemoryManager.TRUST.operator("ci", OperatorRole.DEPLOY);
        assertThat(call(ADMIN, issue(namesake, "ci")).status()).isEqualTo(200);
        RenewClientCertificateRequest.Builder renewal = RenewClientCertificateRequest.newBuilder();

        assertThat(call(CI, renewal.setPublicKey(publicKey(CI)).build()).status()).isEqualTo(200);
        assertThat(call(CI, renewal.setPublicKey(publicKey(namesake)).build()).status()).isEqualTo(404);
    }

    @Test
    void theRecordHasADefaultLimit() {
        Cluster cluster = manager.state.current().cluster().orElseThrow();

        assertThat(cluster.getClientCertificates(0).getDeployScope().getMaxReplicas()).isEqualTo(10);
    }
}

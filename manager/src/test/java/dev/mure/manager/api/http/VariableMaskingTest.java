package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import dev.mure.features.MethodRules;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.docker.DockerApi;
import dev.mure.spec.Variables;
import dev.mure.v1.Callers;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ExportStackRequest;
import dev.mure.v1.ExportStackResponse;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListRevisionsResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests who gets the values of variables. The service has a value with {@link #VALUE} in each of two revisions. */
class VariableMaskingTest extends HttpServerFixture {

    private static final String VALUE = "hunter";
    private static final String WEB = "shop_web";
    private static final String DOCKER_ENV = "\"Env\":\\[.*?]";
    /** The arguments for any request, by the names of their fields. */
    private static final Map<String, Object> ARGUMENTS = Map.of("service", WEB, "target", WEB, "stack", "shop",
            "to_revision", 1L, "since", Timestamp.newBuilder().setSeconds(1).build(), "show_values", true,
            "with_spec", true, "for_docker", true, "changes", true);
    private static final Pattern SUSPECT_NAME = Pattern.compile("env|variable|difference|changes|json|yaml|compose");
    private static final Pattern KEY_MATERIAL = Pattern.compile("(key|digest|certificate|pem)$");

    /** A Docker client sends the first spec, with a bare name, so that its JSON is stored too. */
    @BeforeEach
    void createAService() throws IOException {
        assertThat(send("POST", "/services/create", dockerSpec(1)).status()).isEqualTo(201);
        createTask("t1");
        assertThat(send("POST", "/services/" + WEB + "/update?version=" + web().getSpecVersion(), dockerSpec(2))
                .status()).isEqualTo(200);
        createTask("t2");
    }

    private static String dockerSpec(int revision) {
        return """
                {"Name": "shop_web", "Labels": {"com.docker.stack.namespace": "shop", "traefik.enable": "true"},
                 "TaskTemplate": {"ContainerSpec": {"Image": "web:1", "Env": ["UNSET", "PASSWORD=%s%d"]}}}"""
                .formatted(VALUE, revision);
    }

    private void createTask(String id) {
        manager.state.apply(Mutation.newBuilder().setCreateTask(
                Task.newBuilder().setId(id).setServiceId(web().getId()).setSlot(1).setRevision(web().getRevision()))
                .build());
    }

    private Service web() {
        return manager.state.current().serviceByName(WEB).orElseThrow();
    }

    private static List<MethodDescriptor> methodsOfReaders() {
        return GetServiceRequest.getDescriptor().getFile().findServiceByName("Control").getMethods().stream()
                .filter(method -> Set.of(Callers.CALLERS_READERS, Callers.CALLERS_ALL)
                        .contains(MethodRules.callers(method)))
                .toList();
    }

    private RawHttp.FullResponse call(TestOperator caller, Message request) throws IOException {
        try (RawHttp client = connectAs(caller)) {
            return client.post("/mure.v1.Control/" + MethodRules.methodOf(request), "application/proto",
                    request.toByteArray());
        }
    }

    /** Returns the response, or the first frame of a stream. */
    private String callWithArguments(TestOperator caller, MethodDescriptor method) throws IOException {
        byte[] request = switch (method.getName()) {
            case "PlanUpdate" -> planOf(withVariable("PASSWORD=other")).setShowValues(true).build().toByteArray();
            default -> withArguments(method.getInputType()).toByteArray();
        };
        String path = "/mure.v1.Control/" + method.getName();
        try (RawHttp client = connectAs(caller)) {
            if (!method.isServerStreaming()) {
                return client.post(path, "application/proto", request).text();
            }
            client.send("POST", path, "application/connect+proto", envelope(request));
            return client.readFrame(client.streamBody(client.readHead())).text();
        }
    }

    private static Message withArguments(Descriptor type) {
        DynamicMessage.Builder request = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (field.getName().equals("rollback")) {
                request.setField(field, withArguments(field.getMessageType()));
            } else if (ARGUMENTS.containsKey(field.getName()) && !field.isRepeated()) {
                request.setField(field, ARGUMENTS.get(field.getName()));
            }
        }
        return request.build();
    }

    @Test
    void noMethodGivesAReaderAValue() throws IOException {
        List<String> revealing = new ArrayList<>();
        for (MethodDescriptor method : methodsOfReaders()) {
            String response = callWithArguments(READER, method);
            assertThat(response).as(method.getName()).doesNotContain(VALUE);
            if (callWithArguments(ADMIN, method).contains(VALUE)) {
                assertThat(response).as(method.getName()).contains("PASSWORD");
                revealing.add(method.getName());
            }
        }
        assertThat(revealing).containsExactlyInAnyOrder("PlanUpdate", "PlanRollout", "GetService", "ListServices",
                "ListRevisions", "ListTasks", "WatchService", "ExportStack");
    }

    /** If this fails, call a new list of variables {@code env}, or make sure that a reader gets no value in the field. */
    @Test
    void everyFieldThatCouldHoldAValueUnderAnotherNameIsKnown() {
        Set<Descriptor> visited = new HashSet<>();
        assertThat(methodsOfReaders().stream().flatMap(method -> suspectFields(method.getOutputType(), visited)))
                .containsExactlyInAnyOrder(
                        // Masked, or built by SpecDifference.
                        "SentField.json", "PlanUpdateResponse.differences", "PlanUpdateResponse.changes",
                        "RevisionView.changes", "StackDeploymentView.changes", "StackDeployment.changes",
                        "StackChange.differences",
                        // A name, and a set of nodes.
                        "SecretReference.env", "Group.nodes",
                        // Files and output, which readers may see.
                        "FileVersion.data", "FileView.data", "StackFile.data", "LogLine.text");
    }

    /** Returns the fields whose content the masking cannot see, or whose name suggests variables. */
    private static Stream<String> suspectFields(Descriptor type, Set<Descriptor> visited) {
        if (!visited.add(type)) {
            return Stream.empty();
        }
        return type.getFields().stream().flatMap(field -> switch (field.getJavaType()) {
            case MESSAGE -> Stream.concat(suspectFields(field.getMessageType(), visited),
                    SUSPECT_NAME.matcher(field.getName()).find() ? Stream.of(name(field)) : Stream.empty());
            case BYTE_STRING -> KEY_MATERIAL.matcher(field.getName()).find() ? Stream.empty() : Stream.of(name(field));
            case STRING -> SUSPECT_NAME.matcher(field.getName()).find()
                    && !(field.isRepeated() && field.getName().equals("env")) ? Stream.of(name(field)) : Stream.empty();
            case INT, LONG, FLOAT, DOUBLE, BOOLEAN, ENUM -> Stream.<String>empty();
        });
    }

    private static String name(FieldDescriptor field) {
        return field.getContainingType().getName() + '.' + field.getName();
    }

    @Test
    void theGrpcPortMasksCallsAndStreams() throws IOException {
        ManagedChannel channel = NettyChannelBuilder.forTarget("dns:///" + manager.address())
                .overrideAuthority("mure-manager").sslContext(READER.grpcSslContext()).build();
        try {
            ControlGrpc.ControlBlockingStub control = ControlGrpc.newBlockingStub(channel);
            assertThat(List.<Message>of(control.getService(GetServiceRequest.newBuilder().setService(WEB).build()),
                    control.watchService(WatchServiceRequest.newBuilder().setService(WEB).build()).next()))
                    .allSatisfy(response -> assertThat(Variables.ALL.in(response))
                            .containsOnly("PASSWORD=<hidden-by-mure>"));
        } finally {
            channel.shutdownNow();
        }
    }

    /** The admin goes first, to fill the caches. */
    @Test
    void noRouteOfDockersApiGivesAReaderAValue() throws IOException {
        List<String> revealing = new ArrayList<>();
        for (String route : new DockerApi(new Random(1)).routes()) {
            if (route.startsWith("GET ")) {
                String path = route.substring(4).replaceAll("\\*+", route.contains("tasks") ? "t1" : WEB)
                        + "?since=1&until=2";
                String full = get(ADMIN, path);
                String masked = get(READER, path);
                assertThat(masked).as(route).doesNotContain(VALUE);
                if (full.contains(VALUE)) {
                    assertThat(masked).as(route).contains("PASSWORD=");
                    assertThat(masked.replaceAll(DOCKER_ENV, "")).as("what Traefik and Prometheus read of %s", route)
                            .isEqualTo(full.replaceAll(DOCKER_ENV, ""));
                    revealing.add(route);
                }
            }
        }
        assertThat(revealing).containsExactlyInAnyOrder("GET /services", "GET /services/*", "GET /tasks",
                "GET /tasks/*");
    }

    private String get(TestOperator caller, String path) throws IOException {
        try (RawHttp client = connectAs(caller)) {
            return client.get(path).text();
        }
    }

    @Test
    void pollingClientsOfDifferentRolesShareNoResponse() throws IOException {
        String tasks = "/tasks?filters=" + URLEncoder.encode("""
                {"_up-to-date": {"true": true}, "service": {"%s": true}}""".formatted(web().getId()),
                StandardCharsets.UTF_8);
        try (RawHttp admin = connectAs(ADMIN); RawHttp reader = connectAs(READER)) {
            assertThat(admin.get(tasks).text()).contains(VALUE);
            assertThat(reader.get(tasks).text()).doesNotContain(VALUE);
            createTask("t3");

            assertThat(admin.get(tasks).text()).contains("t3", VALUE);
            assertThat(reader.get(tasks).text()).contains("t3").doesNotContain(VALUE);
        }
    }

    private static ServiceSpec withVariable(String variable) {
        ServiceSpec.Builder spec = SpecSamples.redis(WEB, "web:1").toBuilder();
        spec.getTaskBuilder().getContainerBuilder().addEnv(variable);
        return spec.build();
    }

    private PlanUpdateRequest.Builder planOf(ServiceSpec spec) {
        return PlanUpdateRequest.newBuilder().setUpdate(
                UpdateServiceRequest.newBuilder().setService(WEB).setSpecVersion(web().getSpecVersion()).setSpec(spec));
    }

    private static DeployStackRequest.Builder deploymentOf(ServiceSpec spec) {
        return DeployStackRequest.newBuilder()
                .setStack(StackSpec.newBuilder().setName("shop").addServices(StackService.newBuilder().setSpec(spec)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void plansHaveValuesOnlyOnRequest(boolean showValues) throws IOException {
        ServiceSpec next = withVariable("PASSWORD=" + VALUE + 3);
        for (Message request : List.of(planOf(next).setShowValues(showValues).build(),
                PlanRolloutRequest.newBuilder().setShowValues(showValues)
                        .setRollback(RollbackServiceRequest.newBuilder().setService(WEB).setToRevision(1)).build(),
                PlanStackRequest.newBuilder().setDeployment(deploymentOf(next).setShowValues(showValues)).build(),
                deploymentOf(next).setShowValues(showValues).build())) {
            String response = call(ADMIN, request).text();
            assertThat(response).as("%s", request)
                    .contains("env PASSWORD: " + (showValues ? VALUE + "2 -> " + VALUE : "changed"));
            assertThat(response.contains(VALUE)).as("%s", request).isEqualTo(showValues);
        }
    }

    @Test
    void theChangesInAHistoryHaveNoValuesByDefault() throws IOException {
        ByteString history = call(ADMIN, ListRevisionsRequest.newBuilder().setService(WEB).build()).body();

        assertThat(ListRevisionsResponse.parseFrom(history).getRevisions(0).getChangesList()).singleElement().asString()
                .contains("env PASSWORD").doesNotContain(VALUE);
    }

    private ServiceSpec.Builder specForReader() throws IOException {
        return GetServiceResponse.parseFrom(call(READER, GetServiceRequest.newBuilder().setService(WEB).build()).body())
                .getService().getSpec().toBuilder();
    }

    private List<String> differencesForReader(ServiceSpec.Builder spec) throws IOException {
        RawHttp.FullResponse response = call(READER, planOf(spec.build()).build());
        assertThat(response.status()).as(response.text()).isEqualTo(200);
        return PlanUpdateResponse.parseFrom(response.body()).getDifferencesList();
    }

    @Test
    void aReaderPlansWithTheSpecThatItHasReadButCannotConfirmAGuess() throws IOException {
        ServiceSpec.Builder spec = specForReader();
        assertThat(differencesForReader(spec)).isEmpty();

        for (String guess : List.of("wrong", VALUE + 2)) {
            spec.getTaskBuilder().getContainerBuilder().setEnv(0, "PASSWORD=" + guess);
            assertThat(differencesForReader(spec)).containsExactly("env PASSWORD: changed");
        }
    }

    @Test
    void aReadersExportCannotBeDeployedThroughAnyApi() throws IOException {
        ExportStackResponse export = ExportStackResponse
                .parseFrom(call(READER, ExportStackRequest.newBuilder().setStack("shop").build()).body());
        assertThat(export.getWarningsList()).singleElement().asString().contains("replace each <hidden-by-mure>");
        ServiceSpec spec = export.getStack().getServices(0).getSpec();
        Service before = web();

        assertThat(List.of(call(ADMIN, deploymentOf(spec).build()), call(ADMIN, planOf(spec).getUpdate()),
                call(ADMIN, CreateServiceRequest.newBuilder().setSpec(spec.toBuilder().setName("copy")).build()),
                send("POST", "/services/" + WEB + "/update?version=" + web().getSpecVersion(),
                        dockerSpec(1).replace(VALUE + 1, Variables.PLACEHOLDER))))
                .allSatisfy(response -> assertThat(response.text()).contains("PASSWORD", "has the placeholder"));
        assertThat(manager.state.current().services()).containsExactly(before);
    }

    @Test
    void theVariablesOfAHookAreHiddenToo() throws IOException {
        ServiceSpec.Builder spec = withVariable("A=1").toBuilder();
        spec.getTaskBuilder().addPreStopBuilder().addCommand("flush").addEnv("TOKEN=" + VALUE);
        assertThat(call(ADMIN, planOf(spec.build()).build()).text()).contains("TOKEN").doesNotContain(VALUE);
        assertThat(call(ADMIN, planOf(spec.build()).getUpdate()).status()).isEqualTo(200);

        ServiceSpec.Builder read = specForReader();
        assertThat(read.getTask().getPreStop(0).getEnvList()).containsExactly("TOKEN=<hidden-by-mure>");
        assertThat(differencesForReader(read)).isEmpty();
        read.getTaskBuilder().getContainerBuilder().clearEnv();
        assertThat(call(ADMIN, planOf(read.build()).getUpdate()).text()).contains("TOKEN", "has the placeholder");
    }

    @ParameterizedTest
    @ValueSource(strings = {"=hunter", "PASSWORD=hunter\0", "PASSWORD=hunter{{.Task.Slott}}"})
    void errorsAndWarningsQuoteNoValue(String variable) throws IOException {
        assertThat(call(ADMIN, planOf(withVariable(variable)).getUpdate()).text())
                .containsAnyOf("KEY=value", "NUL character", "left unexpanded").doesNotContain(VALUE);
    }
}

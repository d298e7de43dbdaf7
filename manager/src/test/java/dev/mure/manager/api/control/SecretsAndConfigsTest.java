package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecLimits;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.Label;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.RemoveFileRequest;
import dev.mure.v1.RequestId;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateFileResponse;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdatedService;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests secrets, configs and the services that refer to them, through a real gRPC server. */
class SecretsAndConfigsTest {

    private static final FileKind SECRET = FileKind.FILE_KIND_SECRET;
    private static final FileKind CONFIG = FileKind.FILE_KIND_CONFIG;

    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        manager.initialise();
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    private String create(FileKind kind, String name, String data) {
        return control.createFile(CreateFileRequest.newBuilder()
                .setKind(kind).setName(name).setData(ByteString.copyFromUtf8(data)).build()).getId();
    }

    private UpdateFileResponse update(FileKind kind, String name, String data) {
        return control.updateFile(UpdateFileRequest.newBuilder()
                .setKind(kind).setFile(name).setData(ByteString.copyFromUtf8(data)).build());
    }

    private void remove(FileKind kind, String name) {
        var _ = control.removeFile(RemoveFileRequest.newBuilder().setKind(kind).setFile(name).build());
    }

    private List<FileView> list(FileKind kind, String... files) {
        return control.listFiles(ListFilesRequest.newBuilder().setKind(kind).addAllFiles(List.of(files))
                .setWithData(true).build()).getFilesList();
    }

    private static ServiceSpec serviceSpec(String name, Consumer<ContainerSpec.Builder> change) {
        ServiceSpec.Builder spec = SpecSamples.redis(name, "redis:7").toBuilder();
        change.accept(spec.getTaskBuilder().getContainerBuilder());
        return spec.build();
    }

    private static ServiceSpec withSecret(String name, String secret) {
        return serviceSpec(name, container -> container.addSecretsBuilder().setSecretName(secret));
    }

    private void createService(ServiceSpec spec) {
        var _ = control.createService(CreateServiceRequest.newBuilder().setSpec(spec).build());
    }

    private ContainerSpec container(String service) {
        return control.getService(GetServiceRequest.newBuilder().setService(service).build()).getService().getSpec()
                .getTask().getContainer();
    }

    private void assertRejected(Runnable call, Status.Code code, String message) {
        ClusterState before = manager.state.current();
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, call::run);
        assertThat(rejection.getStatus().getCode()).isEqualTo(code);
        assertThat(rejection.getStatus().getDescription()).contains(message).doesNotContain("\n");
        assertThat(manager.state.current()).isSameAs(before);
    }

    @Test
    void returnsConfigDataButNotSecretData() {
        String secret = create(SECRET, "db", "planted-secret");
        create(CONFIG, "db", "user=app");
        assertThat(list(SECRET)).singleElement()
                .matches(
                        view -> view.getId().equals(secret) && view.getName().equals("db") && view.getData().isEmpty());
        assertThat(list(CONFIG, "db")).singleElement().extracting(view -> view.getData().toStringUtf8())
                .isEqualTo("user=app");
        assertThat(control.listFiles(ListFilesRequest.newBuilder().setKind(CONFIG).build()).getFiles(0).getData())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "'',       x, 'secret: \"\" is not a valid name'",
        "-db,      x, 'secret: \"-db\" is not a valid name'",
        "a/b,      x, 'secret: \"a/b\" is not a valid name'",
        "db,       '', 'secret db has 0 bytes: it must have at least 1 and at most 512000'"})
    void rejectsAnInvalidNameOrEmptyContent(String name, String data, String message) {
        assertRejected(() -> create(SECRET, name, data), Status.Code.INVALID_ARGUMENT, message);
    }

    @Test
    void enforcesDockersSizeLimits() {
        create(SECRET, "most", "x".repeat(SpecLimits.SECRET_BYTES));
        assertRejected(() -> create(SECRET, "more", "x".repeat(SpecLimits.SECRET_BYTES + 1)),
                Status.Code.INVALID_ARGUMENT,
                "secret more has 512001 bytes");
        create(CONFIG, "most", "x".repeat(SpecLimits.CONFIG_BYTES));
        assertRejected(() -> create(CONFIG, "more", "x".repeat(SpecLimits.CONFIG_BYTES + 1)),
                Status.Code.INVALID_ARGUMENT,
                "config more has 1024001 bytes");
    }

    @Test
    void rejectsDuplicateAndUnknownNames() {
        create(SECRET, "db", "one");
        assertRejected(() -> create(SECRET, "DB", "two"), Status.Code.ALREADY_EXISTS, "secret DB already exists");
        assertRejected(() -> update(SECRET, "other", "two"), Status.Code.NOT_FOUND, "secret other not found");
        assertRejected(() -> remove(CONFIG, "db"), Status.Code.NOT_FOUND, "config db not found");
        assertRejected(() -> list(SECRET, "db", "other"), Status.Code.NOT_FOUND, "secret other not found");
        assertRejected(() -> create(FileKind.FILE_KIND_UNSPECIFIED, "db", "x"), Status.Code.INVALID_ARGUMENT, "kind: ");
    }

    @Test
    void retriedCreateIsIdempotent() {
        CreateFileRequest request = CreateFileRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("r1"))
                .setKind(SECRET).setName("db").setData(ByteString.copyFromUtf8("one")).build();
        assertThat(control.createFile(request)).isEqualTo(control.createFile(request));
        assertRejected(() -> control.createFile(request.toBuilder().setData(ByteString.copyFromUtf8("two")).build()),
                Status.Code.INVALID_ARGUMENT, "was used for another CreateFile request");
    }

    @Test
    void labelUpdatesDoNotAffectServices() {
        String id = create(SECRET, "db", "one");
        createService(withSecret("web", "db"));
        ContainerSpec before = container("web");
        FileView created = list(SECRET).getFirst();
        UpdateFileRequest.Builder labelUpdate = UpdateFileRequest.newBuilder().setKind(SECRET).setFile("db")
                .setVersion(created.getVersion()).addAddLabels(label("team", "a")).addAddLabels(label("b", "1"));
        assertThat(control.updateFile(labelUpdate.build()).getId()).isEqualTo(id);
        FileView changed = list(SECRET).getFirst();
        assertThat(changed.getLabelsList()).containsExactly(label("b", "1"), label("team", "a"));
        assertThat(changed.getCreatedAt()).isEqualTo(created.getCreatedAt());
        assertThat(container("web")).isEqualTo(before);

        assertRejected(() -> control.updateFile(labelUpdate.build()), Status.Code.ABORTED,
                "update out of sequence: secret db is at version " + changed.getVersion());
        labelUpdate.setVersion(changed.getVersion());
        assertThat(control.updateFile(labelUpdate.build()).getUnchanged()).isTrue();
        assertRejected(() -> control.updateFile(labelUpdate.addRemoveLabels("none").build()),
                Status.Code.INVALID_ARGUMENT,
                "label-rm: secret db has no label \"none\"");
        assertRejected(() -> control.updateFile(UpdateFileRequest.newBuilder().setKind(SECRET).setFile("db").build()),
                Status.Code.INVALID_ARGUMENT, "secret db has 0 bytes");

        update(SECRET, "db", "two");
        assertThat(list(SECRET).getFirst().getLabelsList()).as("with new content").hasSize(2);
    }

    private static Label label(String key, String value) {
        return Label.newBuilder().setKey(key).setValue(value).build();
    }

    @Test
    void servicePinsTheCurrentVersion() {
        String id = create(SECRET, "db", "one");
        createService(withSecret("web", "DB"));
        SecretReference stored = container("web").getSecrets(0);
        assertThat(stored.getSecretId()).isEqualTo(id);
        assertThat(stored.getSecretName()).isEqualTo("db");
        assertThat(stored.getFile().getName()).isEqualTo("db");
        assertThat(stored.getFile().getUid()).isEqualTo("0");
        assertThat(stored.getFile().getMode()).isEqualTo(0444);
    }

    private String createTemplate(FileKind kind, String name, String data, String driver) {
        return control.createFile(CreateFileRequest.newBuilder()
                .setKind(kind).setName(name).setData(ByteString.copyFromUtf8(data)).setTemplateDriver(driver).build())
                .getId();
    }

    @Test
    void marksTemplateReferences() {
        createTemplate(CONFIG, "site", "{{.Task.Slot}}", "golang");
        create(CONFIG, "plain", "{{.Task.Slot}}");
        createService(serviceSpec("web", container -> {
            container.addConfigsBuilder().setConfigName("site");
            container.addConfigsBuilder().setConfigName("plain").setTemplateDriver("golang");
        }));
        assertThat(container("web").getConfigsList()).extracting(ConfigReference::getTemplateDriver)
                .containsExactly("", "golang");
        update(CONFIG, "site", "{{.Task.ID}}");
        assertThat(container("web").getConfigs(1).getTemplateDriver()).isEqualTo("golang");
        assertThat(list(CONFIG, "site").getFirst().getTemplateDriver()).isEqualTo("golang");
        assertRejected(() -> update(CONFIG, "site", "{{"), Status.Code.INVALID_ARGUMENT,
                "config site is not a valid template");
    }

    @Test
    void rejectsAnInvalidTemplate() {
        assertRejected(() -> createTemplate(SECRET, "db", "x", "jinja"), Status.Code.INVALID_ARGUMENT,
                "template-driver: \"jinja\" is not known: the only one is golang");
        assertRejected(() -> createTemplate(CONFIG, "site", "a\n{{.Slot}}", "golang"), Status.Code.INVALID_ARGUMENT,
                "config site is not a valid template: line 2: no field .Slot (there are: .Service, .Node, .Task)");
        assertRejected(() -> createTemplate(SECRET, "db", "a\n{{planted}}", "golang"), Status.Code.INVALID_ARGUMENT,
                "secret db is not a valid template: line 2 can't be read");
    }

    static Stream<Arguments> badReferences() {
        return Stream.of(
                bad(spec -> spec.addSecretsBuilder().setSecretName("none"), "secret none not found"),
                bad(spec -> spec.addConfigsBuilder().setConfigId("none"), "config none not found"),
                bad(spec -> spec.addSecretsBuilder(), "secret: a name is required"),
                bad(spec -> spec.addSecrets(secret("db")).addSecrets(secret("db")),
                        "secret: target \"/run/secrets/db\" is given twice"),
                bad(spec -> spec.addConfigs(config("/a")).addConfigs(config("/a")),
                        "config: target \"/a\" is given twice"),
                bad(spec -> spec.addConfigs(config("a")).addConfigs(config("/a/b")),
                        "one would have to be both a directory"),
                bad(spec -> spec.addConfigs(config("a/..")), "config: target \"a/..\" is not the path of a file"),
                bad(spec -> spec.addConfigs(config("/a".repeat(20_000))).addConfigs(config("/a".repeat(20_000))),
                        "is given twice"),
                bad(spec -> spec.addConfigs(config("/run/secrets")), "is not the path of a file"),
                bad(spec -> spec.addSecretsBuilder().setSecretName("db").getFileBuilder().setUid("app"),
                        "secret: uid \"app\" is not a number"),
                bad(spec -> spec.addSecretsBuilder().setSecretName("db").setEnv("A-B"),
                        "secret: env \"A-B\" is not the name of a variable"),
                bad(spec -> spec.addEnv("PASSWORD=x").addSecretsBuilder().setSecretName("db").setEnv("PASSWORD"),
                        "secret: the variable PASSWORD is given twice"));
    }

    private static Arguments bad(Consumer<ContainerSpec.Builder> change, String message) {
        return Arguments.of(serviceSpec("web", change), message);
    }

    private static SecretReference.Builder secret(String target) {
        SecretReference.Builder secret = SecretReference.newBuilder().setSecretName("db");
        secret.getFileBuilder().setName(target);
        return secret;
    }

    private static ConfigReference.Builder config(String target) {
        ConfigReference.Builder config = ConfigReference.newBuilder().setConfigName("db");
        config.getFileBuilder().setName(target);
        return config;
    }

    @ParameterizedTest
    @MethodSource("badReferences")
    void rejectsInvalidReferences(ServiceSpec spec, String message) {
        create(SECRET, "db", "one");
        create(CONFIG, "db", "one");
        StatusRuntimeException rejection =
                catchThrowableOfType(StatusRuntimeException.class, () -> createService(spec));
        assertThat(rejection.getStatus().getDescription()).contains(message);
        assertThat(manager.state.current().services()).isEmpty();
    }

    /** The update is a single transaction, so no service is ever without a version or only partly updated. */
    @Test
    void newContentUpdatesEveryServiceThatUsesIt() {
        String oldId = create(SECRET, "db", "one");
        create(SECRET, "other", "one");
        createService(withSecret("web", "db"));
        createService(withSecret("api", "db"));
        createService(withSecret("cron", "other"));
        long before = manager.state.current().index();

        UpdateFileResponse response = update(SECRET, "db", "two");

        assertThat(manager.state.current().index()).isEqualTo(before + 1).isEqualTo(response.getIndex());
        assertThat(response.getServicesList()).extracting(UpdatedService::getName).containsExactly("api", "web");
        assertThat(response.getServicesList()).extracting(UpdatedService::getRevision).containsOnly(2L);
        assertThat(container("web").getSecrets(0).getSecretId()).isEqualTo(response.getId()).isNotEqualTo(oldId);
        assertThat(container("cron")).isEqualTo(firstRevision("cron"));
        assertThat(manager.state.current().object(oldId)).get().matches(NamedObject::getSuperseded);
        assertThat(list(SECRET, "db")).singleElement().extracting(FileView::getId).isEqualTo(response.getId());
        assertThat(list(SECRET, oldId)).singleElement().extracting(FileView::getId).isEqualTo(oldId);
    }

    private ContainerSpec firstRevision(String service) {
        ClusterState state = manager.state.current();
        String id = state.serviceByName(service).orElseThrow().getId();
        return state.revision(id, 1).orElseThrow().getTask().getContainer();
    }

    @Test
    void aPlanRestoresOldContentOnlyWithinOneRelease() {
        create(SECRET, "db", "one");
        createService(withSecret("web", "db"));
        ServiceView web = control.getService(GetServiceRequest.newBuilder().setService("web").build()).getService();
        ServiceSpec.Builder next = web.getSpec().toBuilder();
        next.getTaskBuilder().getContainerBuilder().setImage("web:2");
        var _ = control.updateService(UpdateServiceRequest.newBuilder().setService("web")
                .setSpecVersion(web.getSpecVersion()).setSpec(next).build());
        update(SECRET, "db", "two");

        assertThat(planRollback(1).getDifferencesList()).singleElement().asString().contains("image");
        assertThat(planRollback(1).getRevision()).as("a copy with the new content").isEqualTo(4);
        assertThat(planRollback(2).getRevision()).as("the same release").isEqualTo(2);
    }

    private PlanUpdateResponse planRollback(long revision) {
        return control.planRollout(PlanRolloutRequest.newBuilder()
                .setRollback(RollbackServiceRequest.newBuilder().setService("web").setToRevision(revision)).build());
    }

    @Test
    void rollbackRestoresTheOldContentUntilTheNextUpdate() {
        String oldId = create(SECRET, "db", "one");
        createService(withSecret("web", "db"));
        String id = update(SECRET, "db", "two").getId();
        var _ = control.rollbackService(RollbackServiceRequest.newBuilder().setService("web").setToRevision(1).build());
        assertThat(container("web").getSecrets(0).getSecretId()).isEqualTo(oldId);

        UpdateFileResponse repeated = update(SECRET, "db", "two");

        assertThat(repeated.getUnchanged()).isTrue();
        assertThat(repeated.getId()).isEqualTo(id);
        assertThat(container("web").getSecrets(0).getSecretId()).isEqualTo(id);
        ClusterState settled = manager.state.current();
        assertThat(update(SECRET, "db", "two").getServicesList()).isEmpty();
        assertThat(manager.state.current()).isSameAs(settled);
    }

    @Test
    void updatesALargeConfigForManyServicesInOneRequest() {
        create(CONFIG, "site", "one");
        UnaryOperator<String> label = i -> "x".repeat(4_000) + i;
        for (int i = 0; i < 50; i++) {
            String number = Integer.toString(i);
            createService(serviceSpec("web" + i, container -> container
                    .addLabels(Label.newBuilder().setKey("l").setValue(label.apply(number)))
                    .addConfigsBuilder().setConfigName("site")));
        }
        assertThat(update(CONFIG, "site", "x".repeat(SpecLimits.CONFIG_BYTES)).getServicesCount()).isEqualTo(50);
    }

    @Test
    void rejectsRemovalWhileInUseAndRollbackAfterRemoval() {
        create(SECRET, "db", "one");
        createService(withSecret("web", "db"));
        createService(withSecret("api", "db"));
        assertRejected(() -> remove(SECRET, "db"), Status.Code.FAILED_PRECONDITION,
                "secret 'db' is in use by the following services: api, web");
        for (String service : List.of("web", "api")) {
            var _ = control.updateService(UpdateServiceRequest.newBuilder()
                    .setService(service)
                    .setSpecVersion(control.getService(GetServiceRequest.newBuilder().setService(service).build())
                            .getService().getSpecVersion())
                    .setSpec(SpecSamples.redis(service, "redis:7"))
                    .build());
        }
        remove(SECRET, "db");
        assertThat(manager.state.current().objects()).isEmpty();
        assertRejected(() -> control.rollbackService(
                RollbackServiceRequest.newBuilder().setService("web").setToRevision(1).build()),
                Status.Code.FAILED_PRECONDITION,
                "revision 1 of service web can't run any more: secret db, which it refers to, was removed");
    }

    @Test
    void planListsTheChangedVersions() {
        String secretId = create(SECRET, "db", "one");
        createService(SpecSamples.redis("web", "redis:7"));
        long version = control.getService(GetServiceRequest.newBuilder().setService("web").build()).getService()
                .getSpecVersion();
        assertThat(control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(UpdateServiceRequest.newBuilder()
                .setService("web").setSpecVersion(version).setSpec(withSecret("web", "db"))).build())
                .getDifferencesList()).containsExactly(
                        "secret: (none) -> db@"
                                + secretId.substring(0, Math.min(12, secretId.length())));
    }
}

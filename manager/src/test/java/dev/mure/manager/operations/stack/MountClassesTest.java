package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the class that each mount gets, and that it is corrected when its grounds change. */
class MountClassesTest {

    static final String IN_STACK = " labels { key: 'com.docker.stack.namespace' value: 'shop' } ";
    private static final String WORKER = " task { container { args: 'work' } } ";
    private static final String START_FIRST = " update { order: START_FIRST } ";

    private final StackScenario shop = new StackScenario();

    static UnaryOperator<ServiceSpec.Builder> mounting(String source, String target) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMountsBuilder()
                    .setType(source.startsWith("/") ? Mount.Type.BIND : Mount.Type.VOLUME).setSource(source)
                    .setTarget(target);
            return spec;
        };
    }

    static ServiceSpec.Builder with(ServiceSpec.Builder spec, String text) {
        try {
            TextFormat.merge(text, spec);
            return spec;
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private static UnaryOperator<ServiceSpec.Builder> mounting(String target, int replicas, String settings) {
        return spec -> with(StackScenario.replicas(replicas).apply(mounting("files", target).apply(spec)), settings);
    }

    /** Returns the stored classes of the service's current revision. */
    private String classes(String service) {
        return format(shop.state().currentRevision(shop.storedService(service)).orElseThrow().getMountClassesList());
    }

    private static String format(List<MountClass> classes) {
        return classes.stream().map(found -> found.getKind() + " " + found.getReason())
                .collect(Collectors.joining(", "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db                   | /data                     |                      | EXCLUSIVE TARGET
            /srv/db              | /opt/pg_PGDATA-2/         |                      | EXCLUSIVE TARGET
            db-{{.Task.Slot}}    | /data                     |                      | EXCLUSIVE TARGET
            db                   | /var/lib/mysql            |                      | EXCLUSIVE TARGET
            db                   | /var/lib/app/cache        |                      | EXCLUSIVE TARGET
            db                   | /var//lib/./app           |                      | EXCLUSIVE TARGET
            db                   | /bitnami/kafka            | /bitnami/kafka       | EXCLUSIVE IMAGE_VOLUME
            db                   | /bitnami                  | /bitnami/kafka       | EXCLUSIVE IMAGE_VOLUME
            db                   | /bitnami/kafka/a          | /bitnami/kafka/      | EXCLUSIVE IMAGE_VOLUME
            db                   | /tmp/kafka-logs           | /tmp/kafka-logs      | EXCLUSIVE IMAGE_VOLUME
            db                   | /bitnami/kafka-files      | /bitnami/kafka       | SHARED TARGET
            db                   | /tmp/kafka-logs           |                      | SHARED TARGET
            db                   | /app/cache/pages          |                      | SHARED TARGET
            db                   | /data/uploads             |                      | SHARED TARGET
            db                   | /database                 |                      | SHARED TARGET
            db                   | /blog                     |                      | SHARED TARGET
            db-{{.Task.ID}}      | /data                     |                      | SHARED TARGET
            db                   | /app/LOGS/                |                      | SCRATCH TARGET
            db                   | /tmp                      |                      | SCRATCH TARGET
            db                   | /var/log/app              | /var/log/app         | SCRATCH TARGET
            db                   | /var/cache/app/data       |                      | SCRATCH TARGET
            ''                   | /data                     |                      | ''
            /var/run/docker.sock | /data                     |                      | ''
            """)
    void targetAndImageDecide(String source, String target, @Nullable String declared, String expected) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder()
                .setSpec(mounting(source, target).apply(ServiceSpec.newBuilder().setName("db")))
                .setImageDetails(ImageDetails.newBuilder().addAllVolumes(Stream.ofNullable(declared).toList()));

        assertThat(format(VolumeClient.of(shop.state(), version.build()).mountClasses(shop.state())))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            /data      | 2 | endpoint { domains { name: 'a.test' target: 80 tls: OFF } }   | SHARED ROUTED_REPLICAS
            /data      | 1 | endpoint { domains { name: 'a.test' target: 80 tls: OFF } }   | EXCLUSIVE TARGET
            /data      | 2 | labels { key: 'traefik.http.routers.a.rule' }                 | SHARED ROUTED_REPLICAS
            /data      | 2 | task { container { labels { key: 'caddy' } } }                | SHARED ROUTED_REPLICAS
            /data      | 2 | labels { key: 'traefik.enable' value: 'true' }                | SHARED ROUTED_REPLICAS
            /data      | 2 | labels { key: 'traefik.enable' value: 'false' }               | EXCLUSIVE TARGET
            /data      | 2 | labels { key: 'traefik.tcp.routers.a' }                       | EXCLUSIVE TARGET
            /var/lib/a | 2 | labels { key: 'caddy' }                                       | EXCLUSIVE TARGET
            /data      | 1 | share_volumes: true                                           | SHARED CHOICE
            /data      | 1 | labels { key: 'mure.share-volumes' value: 'true' }            | SHARED CHOICE
            /data      | 1 | shared_targets: '/data/'                                      | SHARED CHOICE
            /data      | 1 | shared_targets: '/uploads'                                    | EXCLUSIVE TARGET
            /data      | 1 | labels { key: 'mure.share-volumes' value: '/uploads, /data' } | SHARED CHOICE
            /files     | 1 | labels { key: 'mure.share-volumes' value: 'false,/files' }    | SHARED CHOICE
            /files     | 1 | labels { key: 'mure.share-volumes' value: 'false,/uploads' }  | EXCLUSIVE CHOICE
            /files     | 2 | share_volumes: false labels { key: 'caddy' }                  | EXCLUSIVE CHOICE
            /var/log/a | 1 | share_volumes: false                                          | EXCLUSIVE CHOICE
            /var/log/a | 1 | share_volumes: true                                           | SCRATCH CHOICE
            /files     | 1 | ""                                                            | EXCLUSIVE UNKNOWN_IMAGE
            /files     | 2 | ""                                                            | SHARED TARGET
            """)
    void settingsDecide(String target, int replicas, String settings, String expected) throws Exception {
        shop.createStandalone("db", "db:1", mounting(target, replicas, settings));

        assertThat(classes("db")).isEqualTo(expected);
    }

    @Test
    void aJobHasNoExclusiveMount() throws Exception {
        shop.createStandalone("job", "db:1", spec -> StackScenario.job().apply(mounting("db", "/data").apply(spec)));

        assertThat(classes("job")).isEqualTo("SHARED TARGET");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            labels { key: 'mure.share-volumes' value: 'yes' }                       | expected true or false, or targets
            labels { key: 'mure.share-volumes' value: 'true,false' }                | expected true or false, or targets
            labels { key: 'mure.share-volumes' value: '/a,' }                       | expected true or false, or targets
            share_volumes: false labels { key: 'mure.share-volumes' value: 'true' } | contradicts share-volumes
            shared_targets: '/a' labels { key: 'mure.share-volumes' value: '/b' }   | contradicts share-volumes
            shared_targets: 'uploads'                                               | expected an absolute path
            """)
    void badChoiceIsRefused(String settings, String error) {
        assertThatThrownBy(() -> shop.createStandalone("db", "db:1", spec -> with(spec, settings)))
                .hasMessageContainingAll("share-volumes", error);
    }

    @Test
    void targetsOfTheLabelNeedTheNewLevelAndLeaveWithIt() throws Exception {
        shop.createStandalone("db", "db:1",
                mounting("/data", 1, "labels { key: 'mure.share-volumes' value: '/data' }"));
        assertThat(NewFields.of(shop.storedService("db")).level()).isEqualTo(23);

        shop.updateManually("db", ServiceSpec.Builder::clearLabels);

        assertThat(classes("db")).isEqualTo("EXCLUSIVE TARGET");
        assertThat(NewFields.of(shop.storedService("db")).level()).isLessThanOrEqualTo(FeatureLevel.MINIMUM);
    }

    @ParameterizedTest
    @CsvSource({"1,3,EXCLUSIVE TARGET", "3,1,SHARED ROUTED_REPLICAS"})
    void scalingARoutedServiceChangesNoClass(int first, int later, String expected) throws Exception {
        shop.createStandalone("web", "web:1", mounting("/data", first, "labels { key: 'caddy' }")).advance(10);

        shop.updateManually("web", StackScenario.replicas(later)).advance(10);

        assertThat(classes("web")).isEqualTo(expected);
    }

    /** The other service is the same as the first, but for what its row says. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            /data      | 1 | app:2   | /data      | task { container { args: 'work' } }   | SHARED PARTNER
            /data      | 1 | app:1   | /data/     | task { container { env: 'ROLE=a' } }  | SHARED PARTNER
            /data      | 1 | app:2   | /data      | ""                                    | EXCLUSIVE TARGET
            /data      | 1 | app:1   | /backup    | task { container { args: 'dump' } }   | EXCLUSIVE TARGET
            /data      | 1 | app:1   | /data      | task { container { args: 'work' } } replicated_job {} | EXCLUSIVE TARGET
            /data      | 1 | nginx:1 | /data      | ""                                    | EXCLUSIVE TARGET
            /data      | 2 | nginx:1 | /data      | ""                                    | SHARED PARTNER
            /var/lib/a | 1 | app:1   | /var/lib/a | task { container { args: 'work' } }   | EXCLUSIVE TARGET
            """)
    void aPartnerCountsBeforeItsStep(String target, int replicas, String image, String otherTarget, String settings,
            String expected) throws Exception {
        shop.service("app", "app:1", mounting(target, replicas, ""))
                .service("other", image, spec -> with(mounting("files", otherTarget).apply(spec), settings), "app")
                .deploy();

        assertThat(shop.state().serviceByName("shop_other")).isEmpty();
        assertThat(classes("app")).isEqualTo(expected);
        assertThat(shop.advance(20).state().serviceByName("shop_other")).isPresent();
        assertThat(classes("app")).isEqualTo(expected);
    }

    @Test
    void readersAndOtherStacksAreNoPartners() throws Exception {
        shop.service("db", "db:1", mounting("files", "/data"))
                .service("dump", "db:1", spec -> with(spec,
                        "task { container { args: 'dump' mounts { source: 'files' target: '/data' read_only: true } } }"))
                .createStandalone("other", "db:1", mounting("/data", 1, WORKER)).deploy();
        shop.advance(10);

        assertThat(classes("db")).isEqualTo("EXCLUSIVE TARGET");
    }

    @Test
    void aPartnerChangesTheClassWhenItArrivesAndWhenItLeaves() throws Exception {
        shop.service("web", "app:1", mounting("files", "/data")).deploySuccessfully();

        shop.createStandalone("worker", "app:1", mounting("/data", 1, WORKER + IN_STACK));
        assertThat(classes("web")).isEqualTo("SHARED PARTNER");

        shop.decide(new RemoveService("shop_worker"));
        assertThat(classes("web")).isEqualTo("EXCLUSIVE TARGET");
    }

    @Test
    void aServiceThatTheFileNoLongerHasIsNoPartner() throws Exception {
        shop.service("web", "app:1", mounting("files", "/data"))
                .service("worker", "app:1", mounting("/data", 1, WORKER))
                .deploySuccessfully();

        shop.without("worker").service("web", "app:2", mounting("files", "/data")).deploySuccessfully();

        assertThat(shop.runningImages()).isEqualTo("web=app:2 worker=app:1");
        assertThat(classes("web")).isEqualTo("EXCLUSIVE TARGET");
    }

    @ParameterizedTest
    @CsvSource({"/files,1,EXCLUSIVE IMAGE_VOLUME", "/other,2,SHARED TARGET"})
    void anUnknownImageDecidesTheOrderOnceItsTaskIsPrepared(String declared, int mostTasks, String expected)
            throws Exception {
        shop.createStandalone("web", "web:1", mounting("/files", 1, START_FIRST)).advance(10);
        assertThat(classes("web")).isEqualTo("SHARED TARGET");

        shop.updateManually("web", spec -> with(spec, "task { container { image: 'away:2' } }")).advance(10);
        assertThat(classes("web")).isEqualTo("EXCLUSIVE UNKNOWN_IMAGE");
        Task next = tasksOf("web").getLast();
        assertThat(next.getDesired().getState()).isEqualTo(TaskState.TASK_STATE_READY);

        shop.report(next, TaskStatus.newBuilder().setState(TaskState.TASK_STATE_READY)
                .setContainer(ContainerStatus.newBuilder().addImageVolumes(declared)));

        assertThat(classes("web")).isEqualTo(expected);
        assertThat(tasksOf("web")).filteredOn(task -> task.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .hasSize(mostTasks);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /data       | 1 | update { order: START_FIRST } labels { key: 'caddy' } | SHARED EARLIER_RELEASE
            /var/lib/a  | 2 | labels { key: 'caddy' }                               | SHARED EARLIER_RELEASE
            /tmp/files  | 2 | labels { key: 'caddy' }                               | SCRATCH EARLIER_RELEASE
            /data       | 2 | labels { key: 'caddy' }                               | SHARED ROUTED_REPLICAS
            /data       | 1 | labels { key: 'caddy' }                               | EXCLUSIVE TARGET
            /var/lib/a  | 1 | update { order: START_FIRST }                         | EXCLUSIVE TARGET
            /var/lib/a  | 2 | ''                                                    | SHARED REPLICAS_SHARE
            """)
    void aStoredServiceGetsItsClassWithoutARestart(String target, int replicas, String settings, String expected)
            throws Exception {
        shop.createStandalone("web", "web:1", mounting(target, replicas, settings + " share_volumes: true"))
                .advance(20);
        List<Task> tasks = tasksOf("web");

        asStoredByPreviousRelease(shop, "shop_web");

        assertThat(shop.advance(20).state().tasks()).containsExactlyInAnyOrderElementsOf(tasks);
        assertThat(classes("web")).isEqualTo(expected);
        for (int release = 2; release < 15; release++) {
            String image = "web:" + release;
            shop.updateManually("web", spec -> with(spec, "task { container { image: '" + image + "' } }")).advance(15);
        }
        assertThat(classes("web")).as("once the stored revision is pruned").isEqualTo(expected);
    }

    @Test
    void aStoredServicesNewMountGetsTheNewRule() throws Exception {
        shop.createStandalone("web", "web:1", mounting("/data", 1, START_FIRST + "labels { key: 'caddy' }"))
                .advance(20);
        asStoredByPreviousRelease(shop, "shop_web");

        shop.updateManually("web", mounting("db", "/var/lib/db"));

        assertThat(classes("web")).isEqualTo("SHARED EARLIER_RELEASE, EXCLUSIVE TARGET");
    }

    /** Takes from the services what the previous release does not store, and the choice that let their tasks start. */
    static void asStoredByPreviousRelease(StackScenario shop, String... services) {
        List<Mutation> mutations = new ArrayList<>();
        for (String name : services) {
            Service service = shop.state().serviceByName(name).orElseThrow();
            mutations.add(Mutation.newBuilder()
                    .setPutService(service.toBuilder().clearCreatedWithSeveralReplicas().clearShareVolumes()).build());
            shop.state().revisionsOf(service.getId()).forEach(revision -> mutations
                    .add(Mutation.newBuilder().setPutRevision(revision.toBuilder().clearMountClasses()).build()));
        }
        shop.commit(mutations);
    }

    private List<Task> tasksOf(String service) {
        return shop.state().tasksOfService(shop.storedService(service).getId());
    }
}

package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.storage.location.ExclusiveMounts;
import dev.mure.manager.planning.storage.location.VolumeClient;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.Transaction;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which mounts are exclusive or scratch, and that planners learn of a change. */
class ExclusiveMountsTest {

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

    private boolean hasExclusiveMount(String service) {
        return !ExclusiveMounts.of(shop.state(), shop.storedService(service)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db                   | /data                    |                          | true
            /srv/db              | /var/lib/pg_PGDATA-2/    |                          | true
            db-{{.Task.Slot}}    | /data                    |                          | true
            db                   | /var/lib/mysql           | /var/lib/mysql           | true
            db                   | /var/lib/postgresql      | /var/lib/postgresql/data | true
            db                   | /var/lib/mysql/shop      | /var/lib/mysql/          | true
            db                   | /var/lib/mysql-files     | /var/lib/mysql           | false
            db                   | /data/uploads            |                          | false
            db                   | /database                |                          | false
            ''                   | /data                    |                          | false
            db-{{.Task.ID}}      | /data                    |                          | false
            /var/run/docker.sock | /data                    |                          | false
            """)
    void targetDecides(String source, String target, @Nullable String declared, boolean exclusive) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder()
                .setSpec(mounting(source, target).apply(ServiceSpec.newBuilder().setName("db")));
        Optional.ofNullable(declared).ifPresent(version.getImageDetailsBuilder()::addVolumes);
        VolumeClient db = VolumeClient.of(shop.state(), version.build());

        assertThat(ExclusiveMounts.of(shop.state(), db.service(), db.revision())).hasSize(exclusive ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            /data  | endpoint { domains { name: 'a.test' target: 80 tls: OFF } }                            | false
            /data  | labels { key: 'traefik.http.routers.a.rule' }                                          | false
            /data  | task { container { labels { key: 'caddy' } } }                                         | false
            /data  | labels { key: 'traefik.enable' value: 'true' }                                         | false
            /data  | labels { key: 'traefik.enable' value: 'false' }                                        | true
            /data  | labels { key: 'traefik.enable' value: 'true' } labels { key: 'traefik.tcp.routers.a' } | true
            /data  | replicated_job {}                                                                      | false
            /data  | share_volumes: true                                                                    | false
            /data  | labels { key: 'mure.share-volumes' value: 'true' }                                     | false
            /files | share_volumes: false labels { key: 'caddy' }                                           | true
            /files | labels { key: 'mure.share-volumes' value: 'false' }                                    | true
            """)
    void settingsDecide(String target, String settings, boolean exclusive) throws Exception {
        shop.createStandalone("db", "db:1", spec -> with(mounting("db", target).apply(spec), settings));

        assertThat(hasExclusiveMount("db")).isEqualTo(exclusive);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            labels { key: 'mure.share-volumes' value: 'yes' }                       | expected true or false
            share_volumes: false labels { key: 'mure.share-volumes' value: 'true' } | contradicts share-volumes
            """)
    void badLabelIsRefused(String settings, String error) {
        assertThatThrownBy(() -> shop.createStandalone("db", "db:1", spec -> with(spec, settings)))
                .hasMessageContainingAll("mure.share-volumes", error);
    }

    @ParameterizedTest
    @CsvSource({"/var/log/app,true", "/app/LOGS,true", "/root/.cache,true", "/app/tmp_files,true", "/blog,false"})
    void scratchIsAWordOfTheTarget(String target, boolean scratch) {
        assertThat(ExclusiveMounts.isScratch(Mount.newBuilder().setTarget(target).build())).isEqualTo(scratch);
    }

    @Test
    void jobsReadersAndOtherStacksAreNoWriters() throws Exception {
        shop.service("db", "db:1", mounting("db", "/data"))
                .service("migrate", "db:1", spec -> StackScenario.job().apply(mounting("db", "/data").apply(spec)))
                .service("dump", "db:1",
                        spec -> with(spec,
                                "task { container { mounts { source: 'db' target: '/in' read_only: true } } }"))
                .createStandalone("other", "db:1", mounting("db", "/in")).deploy();
        shop.advance(10);

        assertThat(hasExclusiveMount("db")).isTrue();
    }

    @Test
    void writerCountsBeforeItsStepAndWakesPlannersWhenItLeaves() throws Exception {
        shop.service("worker", "app:1", mounting("files", "/data"))
                .service("web", "app:1", mounting("files", "/files"), "worker").deploy();
        assertThat(shop.state().serviceByName("shop_web")).isEmpty();
        assertThat(hasExclusiveMount("worker")).isFalse();
        shop.runToEnd();
        assertThat(hasExclusiveMount("worker")).isFalse();

        ClusterState before = shop.state();
        ApplyResult removal = Applier.applyAhead(before, Transaction.newBuilder().setClockMillis(before.clockMillis())
                .addMutations(
                        Mutation.newBuilder().setPutService(shop.storedService("web").toBuilder().setRemoved(true)))
                .build());

        assertThat(ExclusiveMounts.of(removal.state(), shop.storedService("worker"))).hasSize(1);
        assertThat(Changes.between(before, removal.delta(), removal.state()).services())
                .contains(shop.storedService("worker").getId());
    }
}

package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.effects;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests existing services that a deployment does not list: renamed services, and services of inactive profiles. */
class StackUnlistedServicesTest {

    private final StackScenario shop = new StackScenario();

    /** Mounts a volume, given as {@code data} or {@code data:ro}. */
    private static UnaryOperator<ServiceSpec.Builder> volume(String mount) {
        return spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setSource(mount.replace(":ro", ""))
                    .setReadOnly(mount.endsWith(":ro")).setTarget("/data");
            return spec;
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"db:1", "db:2", "library/db"})
    void rejectsARenamedDatabaseWithoutPrune(String image) throws Exception {
        shop.service("db", "db:1", volume("data")).deploySuccessfully().without("db").service("store", image,
                volume("data"));
        long index = shop.state().index();

        assertThatThrownBy(shop::deploy).hasMessage("service shop_store: would write to volume data at the same time as"
                + " service shop_db, which is in no file: deploy with --prune to remove it, or list both services to run both");
        assertThat(shop.state().index()).isEqualTo(index);
        assertThat(shop.deploy(true).getWarningsList()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "data,              backup:1, data,              true",
        "data,              db:1,     data:ro,           true",
        "data:ro,           db:1,     data,              true",
        "data:ro,           db:1,     data:ro,           false",
        "data,              db:1,     other,             false",
        "{{.Service.Name}}, db:1,     {{.Service.Name}}, false"})
    void warnsOnceOfASharedVolume(String oldMount, String image, String mount, boolean expectWarning) throws Exception {
        shop.service("db", "db:1", volume(oldMount)).deploySuccessfully().without("db").service("new", image,
                volume(mount));

        assertThat(shop.deploy().getWarningsList()).isEqualTo(expectWarning
                ? List.of("service shop_new: shares volume data with service shop_db, which is in no file:"
                        + " deploy with --prune to remove it")
                : List.of());
        assertThat(shop.advance(10).deploy().getWarningsList()).isEmpty();
    }

    @Test
    void servicesThatAreBothListedMayShareAVolume() throws Exception {
        shop.service("one", "web:1", volume("data")).deploySuccessfully().service("two", "web:1", volume("data"));

        assertThat(shop.deploy().getWarningsList()).isEmpty();
    }

    @Test
    void advisesPruneForThePortOfARenamedService() throws Exception {
        shop.service("front", "web:1", port(80)).deploySuccessfully().without("front").service("gate", "other:1",
                port(80));

        assertThatThrownBy(shop::deploy).hasMessage("service shop_gate: publish: port 80 is already in use by service"
                + " shop_front, which is in no file: deploy with --prune to remove it");
    }

    @ParameterizedTest
    @CsvSource({"port, false", "volume, false", "port, true"})
    void restoresTheOldServiceOnTheFirstFailure(String shared, boolean deployedTwice) throws Exception {
        UnaryOperator<ServiceSpec.Builder> sharedResource = shared.equals("port") ? port(80) : volume("data");
        shop.service("old", "web:1", sharedResource).deploySuccessfully().without("old")
                .service("new", "crash:2", sharedResource).deploy(true);
        if (deployedTwice) {
            shop.reconcile();
            shop.cluster.settle();
            shop.reconcile();
            shop.deploy(true);
        }

        assertThat(shop.advance(4).runningImages()).as("before the first restart").isEqualTo("old=web:1");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getFailedService()).isEqualTo("shop_new");
    }

    @Test
    void pruneKeepsAServiceOfAnInactiveProfileWithItsConfig() throws Exception {
        shop.service("api", "web:1").service("backup", "backup:1").service("old", "old:1")
                .config("plan", "daily", "backup").deploySuccessfully();

        DeployStackResponse response = shop.deactivate("backup").without("old").deploy(true);

        assertThat(effects(response)).contains("shop_backup LEFT", "shop_old REMOVED");
        assertThat(response.getChangesList()).extracting(StackChange::getReason).contains("its profile is not active");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("api=web:1 backup=backup:1");
        assertThat(shop.configContent("plan")).isEqualTo("daily");
    }

    @Test
    void doesNotAdvisePruneForAServiceOfAnInactiveProfile() throws Exception {
        shop.service("debug", "web:1", port(80)).deploySuccessfully().deactivate("debug").service("web", "web:1",
                port(80));

        assertThatThrownBy(() -> shop.deploy(true))
                .hasMessageEndingWith("whose profile is not active: 'mure service rm shop_debug' removes it");
    }
}

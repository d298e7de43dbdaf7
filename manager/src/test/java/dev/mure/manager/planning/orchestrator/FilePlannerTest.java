package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the retention of old versions of secrets and configs. */
class FilePlannerTest {

    private static List<String> versions(Scenario web) {
        return web.state().objects().stream().map(NamedObject::getId).toList();
    }

    private static List<String> referred(Scenario web) {
        return web.state().revisionsOf("web").stream().map(Revision::getTask).flatMap(FileReference::in)
                .map(FileReference::id).sorted().toList();
    }

    @Test
    void aVersionStaysAsLongAsAKeptRevisionRefersToIt() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        for (char version = 'a'; version <= 'd'; version++) {
            web.secret("db-" + version).settleFor(6_000);
        }
        assertThat(versions(web)).containsExactly("db-a", "db-b", "db-c", "db-d");
        for (char version = 'e'; version <= 'z'; version++) {
            web.secret("db-" + version).settleFor(6_000);
        }
        assertThat(versions(web)).isEqualTo(referred(web)).contains("db-z").doesNotContain("db-a")
                .hasSizeLessThan(20);
    }

    @Test
    void onlyTheNewestOneSurvivesTheLastServiceThatHadIt() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle().secret("db-a").settleFor(6_000).secret("db-b");
        web.settleFor(6_000).remove().settle();
        assertThat(web.state().services()).isEmpty();
        assertThat(versions(web)).containsExactly("db-b");
    }

    @Test
    void aRevisionWhoseSecretWasRemovedIsNoTargetOfARollback() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settleFor(20_000).secret("db-a").settleFor(6_000);
        web.update(spec -> spec.setContainer(spec.getContainer().toBuilder().clearSecrets().setImage("v2")));
        web.settleFor(20_000);
        assertThat(target(web)).isEqualTo(2);
        assertThat(target(web.removeObject("db-a"))).isEqualTo(1);
    }

    private static long target(Scenario web) {
        return Rollback.target(web.state(), web.state().service("web").orElseThrow()).orElseThrow().getNumber();
    }
}

package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.rollback.RollbackTargets;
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

    private static List<String> referencedVersions(Scenario web) {
        return web.state().revisionsOf("web").stream().map(Revision::getTask).flatMap(FileReference::in)
                .map(FileReference::id).sorted().toList();
    }

    @Test
    void retainsAVersionWhileARetainedRevisionReferencesIt() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        for (char version = 'a'; version <= 'd'; version++) {
            web.rotateSecret("db-" + version).settleFor(6_000);
        }
        assertThat(versions(web)).containsExactly("db-a", "db-b", "db-c", "db-d");
        for (char version = 'e'; version <= 'z'; version++) {
            web.rotateSecret("db-" + version).settleFor(6_000);
        }
        assertThat(versions(web)).isEqualTo(referencedVersions(web)).contains("db-z").doesNotContain("db-a")
                .hasSizeLessThan(20);
    }

    @Test
    void retainsOnlyTheNewestVersionOnceNoServiceUsesIt() {
        Scenario web =
                Scenario.nodes(1).create("v1", 1).settle().rotateSecret("db-a").settleFor(6_000).rotateSecret("db-b");
        web.settleFor(6_000).remove().settle();
        assertThat(web.state().services()).isEmpty();
        assertThat(versions(web)).containsExactly("db-b");
    }

    @Test
    void aRevisionWhoseSecretWasRemovedIsNotARollbackTarget() {
        Scenario web = Scenario.nodes(1).create("v1", 1).settleFor(20_000).rotateSecret("db-a").settleFor(6_000);
        web.update(spec -> spec.setContainer(spec.getContainer().toBuilder().clearSecrets().setImage("v2")));
        web.settleFor(20_000);
        assertThat(rollbackTarget(web)).isEqualTo(2);
        assertThat(rollbackTarget(web.removeObject("db-a"))).isEqualTo(1);
    }

    private static long rollbackTarget(Scenario web) {
        return new RollbackTargets(web.state(), web.state().service("web").orElseThrow()).target().orElseThrow()
                .getNumber();
    }
}

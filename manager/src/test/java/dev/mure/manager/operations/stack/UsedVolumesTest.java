package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.ExclusiveMountsTest.mounting;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.storage.location.UsedVolumes;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import org.junit.jupiter.api.Test;

/** Tests which volumes a prune spares, and which ones a task expects on its node. */
class UsedVolumesTest {

    private final StackScenario shop = new StackScenario();

    @Test
    void aPruneSparesTheVolumesOfAServiceUntilItIsRemoved() throws Exception {
        shop.service("db", "db:1", spec -> replicas(2).apply(mounting("db-{{.Task.Slot}}", "/data")
                .apply(mounting("log-{{.Node.ID}}", "/log").apply(spec)))).deploySuccessfully();
        shop.updateManually("db", replicas(0)).advance(30).cluster.put(VolumeRecords.unused("restored", "n2"));

        assertThat(UsedVolumes.on(shop.state(), "n2")).contains("db-2", "log-n2", "restored");

        shop.remove();
        assertThat(UsedVolumes.on(shop.advance(30).state(), "n2")).containsExactly("restored");
    }
}

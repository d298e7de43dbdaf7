package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.MountClassesTest.mounting;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.storage.location.SlotRelease;
import dev.mure.manager.planning.storage.location.UsedVolumes;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.v1.ExpectedVolume;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Task;
import java.util.List;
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

    private List<String> expectedBy(String service) {
        Task task = shop.state().tasksOfService(shop.storedService(service).getId()).getLast();
        return UsedVolumes.expectedBy(shop.state(), task).stream().map(ExpectedVolume::getName).toList();
    }

    @Test
    void everyTaskExpectsAnExclusiveVolumeThatWasUsedUntilItIsReleased() throws Exception {
        shop.service("db", "db:1", spec -> mounting("db", "/data").apply(mounting("files", "/files").apply(spec)))
                .service("dump", "db:1", spec -> {
                    mounting("db", "/in").apply(spec).getTaskBuilder().getContainerBuilder().getMountsBuilder(0)
                            .setReadOnly(true);
                    return spec;
                }).deploy();
        assertThat(expectedBy("db")).isEmpty();

        shop.runToEnd();
        assertThat(expectedBy("db")).containsExactly("db");
        assertThat(expectedBy("dump")).containsExactly("db");

        shop.updateManually("db", replicas(0)).advance(30).cluster.put(SlotRelease.of(shop.state(),
                shop.state().objectNamed(NamedObject.KindCase.VOLUME, "db").orElseThrow()));
        assertThat(expectedBy("dump")).isEmpty();
    }

    @Test
    void aRecreatedServiceOrOneWithVolumeElsewhereExpectsNothing() throws Exception {
        shop.service("db", "db:1", mounting("db", "/data")).deploySuccessfully().remove();
        shop.advance(30).deploy();
        assertThat(expectedBy("db")).isEmpty();

        shop.runToEnd();
        shop.updateManually("db", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().setVolumesElsewhere(true);
            return spec;
        });
        assertThat(expectedBy("db")).isEmpty();
    }
}

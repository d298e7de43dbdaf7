package dev.mure.manager.planning.storage.location;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Mount;
import dev.mure.v1.TaskSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocalVolumesTest {

    @Test
    void excludesNamesThatOnlyAPluginCanHave() {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        for (String name : List.of("data", "data-{{.Task.Slot}}", "nas/../data", "nas/{{.Task.Slot}}")) {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource(name);
        }

        assertThat(LocalVolumes.in(spec.build())).containsExactly("data", "data-{{.Task.Slot}}");
    }
}

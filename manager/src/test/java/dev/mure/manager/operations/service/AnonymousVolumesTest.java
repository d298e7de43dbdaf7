package dev.mure.manager.operations.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.docker.StackLabel;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnonymousVolumesTest {

    private static final ImageDetails IMAGE = ImageDetails.newBuilder().addVolumes("/lib/data/").build();

    private static ServiceSpec.Builder specWithMount(Mount.Type type, String source, String target) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("db");
        spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(type).setSource(source)
                .setTarget(target);
        return spec;
    }

    @ParameterizedTest
    @CsvSource({"VOLUME, pg, /lib/data", "VOLUME, pg, /lib//data/", "BIND, /srv, /lib/data", "TMPFS, '', /lib/data"})
    void doesNotWarnWhenThePathHasAMount(Mount.Type type, String source, String target) {
        assertThat(AnonymousVolumes.onCreate(specWithMount(type, source, target).build(), IMAGE)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pg | /lib/date     | pg is mounted at /lib/date: did you mean /lib/data?
            pg | /lib          | pg is mounted at /lib: did you mean /lib/data?
            pg | /lib/data/sub | the image declares VOLUME /lib/data, and nothing is mounted at that path
            pg | /backup       | To keep the data, use --mount-add type=volume,source=db-data,target=/lib/data
            '' | /lib/data     | the volume at /lib/data has no name
            """)
    void warningNamesThePathAndTheFix(String source, String target, String text) {
        assertThat(AnonymousVolumes.onUpdate(specWithMount(Mount.Type.VOLUME, source, target).build(), IMAGE))
                .singleElement().asString()
                .contains(text, source.isEmpty() ? "deleted with the task" : "is lost when the task changes nodes");
        assertThat(AnonymousVolumes.onUpdate(specWithMount(Mount.Type.VOLUME, source, target)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(3)).build(), IMAGE))
                .singleElement().asString().contains("deleted with the task");
    }

    @Test
    void warnsAboutAnAnonymousVolumeInTheSpecWithoutImageDetails() {
        assertThat(AnonymousVolumes.onCreate(specWithMount(Mount.Type.TYPE_UNSPECIFIED, "", "/cache").build(),
                ImageDetails.getDefaultInstance())).singleElement().asString()
                .endsWith("use --mount type=volume,source=db-cache,target=/cache");
    }

    @Test
    void suggestsOneVolumePerReplica() {
        ServiceSpec.Builder spec = specWithMount(Mount.Type.VOLUME, "", "/lib/data");
        spec.getReplicatedBuilder().setReplicas(2);
        assertThat(AnonymousVolumes.onUpdate(spec.build(), IMAGE).getFirst())
                .endsWith("--mount-add 'type=volume,source=db-data-{{.Task.Slot}},target=/lib/data'");
        spec.setName("my_shop_db").addAllLabels(StackLabel.withStack(List.of(), "my_shop"));
        assertThat(AnonymousVolumes.onUpdate(spec.build(), IMAGE).getFirst())
                .endsWith("add \"db-data:/lib/data\" to the service's volumes and declare db-data under the top-level"
                        + " volumes, with name: \"my_shop_db-data-{{.Task.Slot}}\"");
    }
}

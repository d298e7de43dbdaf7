package dev.mure.manager.api.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.DockerSpec;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RenderedSpecsTest {

    private final RenderedSpecs specs = new RenderedSpecs(100_000);

    private static DockerSpec spec(String variable) {
        DockerSpec.Builder spec = DockerSpec.newBuilder();
        spec.getSpecBuilder().getTaskBuilder().getContainerBuilder().setImage("web:1").addEnv(variable);
        spec.getSpecBuilder().getUpdateBuilder().getParallelismBuilder().setPercent(50);
        return spec.build();
    }

    @Test
    void rendersEqualInputOnce() {
        assertThat(specs.ofService(spec("A=1"), 2, false)).isSameAs(specs.ofService(spec("A=1"), 2, false));
    }

    @Test
    void rendersAgainIfAnyInputDiffers() {
        assertThat(specs.ofService(spec("A=1"), 2, false).spec().json()).contains("A=1", "\"Parallelism\":1,");

        assertThat(specs.ofService(spec("A=2"), 2, false).spec().json()).contains("A=2");
        assertThat(specs.ofService(spec("A=1"), 6, false).spec().json()).contains("\"Parallelism\":3,");
        assertThat(specs.ofService(spec("A=1"), 2, true)).isNotSameAs(specs.ofService(spec("A=1"), 2, false));
    }

    @Test
    void evictsBeyondItsSize() {
        RenderedSpecs.Rendered first = specs.ofService(spec("A=1"), 2, false);
        IntStream.range(0, 5).forEach(i -> specs.ofService(spec("B=" + i + "x".repeat(10_000)), 2, false));

        assertThat(specs.ofService(spec("A=1"), 2, false)).isEqualTo(first).isNotSameAs(first);
    }
}

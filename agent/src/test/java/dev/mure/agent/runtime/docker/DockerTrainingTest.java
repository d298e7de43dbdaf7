package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.ContainerRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class DockerTrainingTest {

    /** In a training run, a failure would only make the cache smaller, and go unnoticed. */
    @Test
    void runsAContainersLifecycleWithoutAnEngine() throws Exception {
        assertThat(DockerTraining.run()).isEqualTo(new ContainerRef("training", "training"));
    }
}

package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.agent.files.TaskFileMounts.Entry;
import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemappedRootTest {

    @ParameterizedTest
    @CsvSource({
        "'',            /var/lib/docker,               0:0",
        "name=userns,   /var/lib/docker/300000.300001, 300000:300001",
        "name=userns,   /var/lib/docker,               none",
        "name=rootless, /home/a/docker,                none"})
    void isDerivedFromTheEngineInfo(String option, String directory, String expected) {
        DaemonInfo engine = new DaemonInfo(
                JsonViews.of("{'SecurityOptions': ['name=seccomp,profile=default', '%s'], 'DockerRootDir': '%s'}"
                        .formatted(option, directory)));
        assertThat(RemappedRoot.of(engine).map(found -> found.uid() + ":" + found.gid()).orElse("none"))
                .isEqualTo(expected);
    }

    @Test
    void shiftsFileOwnersByTheRemappedIds() {
        Entry file = new Entry(ByteString.copyFromUtf8("x"), Optional.of(1000), Optional.of(0), 0400);
        assertThat(new RemappedRoot(300_000, 400_000).remapOwners(Map.of("secrets/a", file)).get("secrets/a"))
                .returns(Optional.of(301_000), Entry::uid)
                .returns(Optional.of(400_000), Entry::gid);
        assertThat(RemappedRoot.IDENTITY.remapOwners(Map.of("secrets/a", file))).containsEntry("secrets/a", file);
    }
}

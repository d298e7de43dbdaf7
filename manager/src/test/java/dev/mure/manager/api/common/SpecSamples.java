package dev.mure.manager.api.common;

import com.google.protobuf.Duration;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;

/** Minimal specs for tests to build on. */
public final class SpecSamples {

    private SpecSamples() {}

    public static ServiceSpec redis(String name, String image) {
        return ServiceSpec.newBuilder()
                .setName(name)
                .setTask(TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage(image)))
                .build();
    }

    public static Duration seconds(long seconds) {
        return Duration.newBuilder().setSeconds(seconds).build();
    }
}

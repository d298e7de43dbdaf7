package dev.mure.cli.command.service;

import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.util.List;

/** Base class for tests that update the service {@code redis}. */
abstract class ServiceUpdateFixture extends TestWithManager {
    static final ServiceSpec CURRENT = current();

    private static ServiceSpec current() {
        ServiceSpec.Builder spec =
                SampleViews.redisSpec().toBuilder().addLabels(label("a", "1")).addLabels(label("c", "3"));
        spec.getTaskBuilder().getContainerBuilder().addAllEnv(List.of("Z=1", "A=2", "M=3")).addLabels(label("x", "1"))
                .addArgs("old");
        return spec.build();
    }

    static Label label(String key, String value) {
        return Label.newBuilder().setKey(key).setValue(value).build();
    }

    void stubUpdate(Effect effect) {
        stubUpdate(CURRENT, effect);
    }

    /** Stubs the service's current spec, and the effect that an update reports. */
    void stubUpdate(ServiceSpec current, Effect effect) {
        UpdateGoal goal = switch (effect) {
            case NEW_REVISION, RESUMED -> UpdateGoals.update(2);
            default -> UpdateGoals.stable();
        };
        manager.respond("GetService",
                GetServiceResponse.newBuilder().setService(SampleViews.redis().toBuilder().setSpec(current))
                        .setIndex(99)
                        .build())
                .respond("UpdateService",
                        UpdateServiceResponse.newBuilder().setId(SampleViews.REDIS_ID).setRevision(2).setIndex(100)
                                .setEffect(effect).setGoal(goal).build());
    }
}

package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.Label;
import dev.mure.v1.Placement;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/**
 * The service label that sets {@code volume-elsewhere}. It exists for Docker clients, which have no field for that. A
 * stored spec has both the label and the setting.
 */
public final class VolumeElsewhereLabel {

    public static final String KEY = "mure.volume-elsewhere";

    private VolumeElsewhereLabel() {}

    /** True if the spec has the label with the value {@code true}. */
    public static boolean isSet(ServiceSpec spec) {
        return spec.getLabelsList().stream()
                .anyMatch(label -> label.getKey().equals(KEY) && label.getValue().equals("true"));
    }

    /** Returns the spec with the setting of its label. Idempotent. */
    public static ServiceSpec apply(ServiceSpec spec) {
        return isSet(spec) ? with(spec, true) : spec;
    }

    /** Returns a stored spec without the setting that came from its label, so that a changed label takes effect. */
    public static ServiceSpec unapply(ServiceSpec spec) {
        return isSet(spec) ? with(spec, false) : spec;
    }

    private static ServiceSpec with(ServiceSpec spec, boolean elsewhere) {
        ServiceSpec.Builder builder = spec.toBuilder();
        builder.getTaskBuilder().getPlacementBuilder().setVolumesElsewhere(elsewhere);
        if (builder.getTask().getPlacement().equals(Placement.getDefaultInstance())) {
            builder.getTaskBuilder().clearPlacement();
        }
        return builder.build();
    }

    static void check(ServiceSpec spec, ProblemCollector problems) {
        for (Label label : spec.getLabelsList()) {
            if (label.getKey().equals(KEY)) {
                ProblemCollector atLabel = problems.field("labels", "label " + quote(KEY)).entry(KEY);
                if (atLabel.require(List.of("true", "false").contains(label.getValue()),
                        "invalid value " + quote(label.getValue()) + ": expected true or false")) {
                    atLabel.require(isSet(spec) || !spec.getTask().getPlacement().getVolumesElsewhere(),
                            "contradicts volume-elsewhere, which is true: remove the label");
                }
            }
        }
    }
}

package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.Label;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Optional;

/** Reads the setting {@code share-volumes}, which Docker's clients give as a service label. */
public final class ShareVolumes {

    public static final String LABEL = "mure.share-volumes";

    private ShareVolumes() {}

    /** Returns the user's choice; empty if there is none. */
    public static Optional<Boolean> of(Service service) {
        return service.hasShareVolumes()
                ? Optional.of(service.getShareVolumes())
                : label(service.getLabelsList()).flatMap(ShareVolumes::parse);
    }

    static void check(ServiceSpec spec, ProblemCollector problems) {
        label(spec.getLabelsList()).ifPresent(value -> {
            ProblemCollector atLabel = problems.field("labels", "label " + quote(LABEL)).entry(LABEL);
            if (atLabel.require(parse(value).isPresent(),
                    "invalid value " + quote(value) + ": expected true or false")) {
                atLabel.require(!spec.hasShareVolumes() || parse(value).equals(Optional.of(spec.getShareVolumes())),
                        "contradicts share-volumes, which is " + spec.getShareVolumes() + ": remove the label");
            }
        });
    }

    private static Optional<String> label(List<Label> labels) {
        return labels.stream().filter(label -> label.getKey().equals(LABEL)).map(Label::getValue).findFirst();
    }

    private static Optional<Boolean> parse(String value) {
        return switch (value) {
            case "true" -> Optional.of(true);
            case "false" -> Optional.of(false);
            default -> Optional.empty();
        };
    }
}

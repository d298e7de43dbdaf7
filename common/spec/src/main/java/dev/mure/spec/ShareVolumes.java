package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.Label;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The setting {@code share-volumes}, which overrides the classes of mounts. Docker's clients give it as a service label.
 *
 * @param all the choice for the mounts that are not named; empty if there is none
 * @param targets the targets of the mounts that several tasks may write
 */
public record ShareVolumes(Optional<Boolean> all, List<String> targets) {

    public static final String LABEL = "mure.share-volumes";
    public static final String EXPECTED = "true or false, or targets such as /uploads,/data";
    public static final ShareVolumes UNSET = new ShareVolumes(Optional.empty(), List.of());

    public static ShareVolumes of(Service service) {
        return new ShareVolumes(service.hasShareVolumes() ? Optional.of(service.getShareVolumes()) : Optional.empty(),
                service.getSharedTargetsList()).or(ofLabel(service.getLabelsList()));
    }

    public static ShareVolumes of(ServiceSpec spec) {
        return ofFields(spec).or(ofLabel(spec.getLabelsList()));
    }

    /** Returns what the label says; nothing if it is absent or invalid. */
    public static ShareVolumes ofLabel(List<Label> labels) {
        return label(labels).flatMap(ShareVolumes::parse).orElse(UNSET);
    }

    /** Parses a list with commas, of targets and at most one of {@code true} and {@code false}. */
    public static Optional<ShareVolumes> parse(String text) {
        Optional<Boolean> all = Optional.empty();
        SequencedSet<String> targets = new LinkedHashSet<>();
        for (String item : text.split("\\s*,\\s*", -1)) {
            if (item.startsWith("/")) {
                targets.add(item);
            } else if (all.isEmpty() && (item.equals("true") || item.equals("false"))) {
                all = Optional.of(Boolean.valueOf(item));
            } else {
                return Optional.empty();
            }
        }
        return Optional.of(new ShareVolumes(all, List.copyOf(targets)));
    }

    /** Replaces both fields of the setting. */
    public void applyTo(ServiceSpec.Builder spec) {
        all.ifPresentOrElse(spec::setShareVolumes, spec::clearShareVolumes);
        spec.clearSharedTargets().addAllSharedTargets(targets);
    }

    /** Returns the text that {@link #parse} reads. */
    public String format() {
        return Stream.concat(all.stream().map(String::valueOf), targets.stream()).collect(Collectors.joining(","));
    }

    static void check(ServiceSpec spec, ProblemCollector problems) {
        for (String target : spec.getSharedTargetsList()) {
            problems.field("shared_targets", "share-volumes").require(target.startsWith("/"),
                    "invalid target " + quote(target) + ": expected an absolute path");
        }
        label(spec.getLabelsList()).ifPresent(value -> {
            ProblemCollector atLabel = problems.field("labels", "label " + quote(LABEL)).entry(LABEL);
            ShareVolumes fields = ofFields(spec);
            if (atLabel.require(parse(value).isPresent(), "invalid value " + quote(value) + ": expected " + EXPECTED)) {
                atLabel.require(fields.equals(UNSET) || parse(value).equals(Optional.of(fields)),
                        "contradicts share-volumes, which is " + fields.format() + ": remove the label");
            }
        });
    }

    private static ShareVolumes ofFields(ServiceSpec spec) {
        return new ShareVolumes(spec.hasShareVolumes() ? Optional.of(spec.getShareVolumes()) : Optional.empty(),
                spec.getSharedTargetsList());
    }

    private ShareVolumes or(ShareVolumes other) {
        return new ShareVolumes(all.or(other::all), targets.isEmpty() ? other.targets : targets);
    }

    private static Optional<String> label(List<Label> labels) {
        return labels.stream().filter(label -> label.getKey().equals(LABEL)).map(Label::getValue).findFirst();
    }
}

package dev.mure.cli.format;

import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.Explanation;
import dev.mure.v1.Origin;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats an explanation as human-readable text or as a document. The wording comes from the managers. */
public final class ExplanationText {
    /** Maximum number of names in a line; more would not be useful. */
    private static final int MAX_NAMES = 3;

    private ExplanationText() {}

    /** Returns the problem and the next step, without details. */
    public static List<String> brief(Explanation explanation) {
        List<String> lines = new ArrayList<>();
        lines.add(subject(explanation) + ": " + explanation.getSummary().replace('\n', ' '));
        lines.addAll(nextStep(explanation));
        return lines;
    }

    /** Returns the full explanation. */
    public static List<String> detailed(Explanation explanation) {
        List<String> lines = new ArrayList<>();
        lines.add(subject(explanation) + ": " + explanation.getSummary().replace('\n', ' '));
        for (String detail : explanation.getDetailsList()) {
            lines.add("  " + detail);
        }
        for (String line : explanation.getLastOutputList()) {
            lines.add("  | " + line);
        }
        if (explanation.hasNextTry()) {
            lines.add("  next retry in " + GoDuration.format(Duration.ofSeconds(secondsUntilRetry(explanation))));
        }
        lines.addAll(nextStep(explanation));
        return lines;
    }

    /** Returns the explanation with the field names that {@code --format} uses. */
    public static TemplateObject document(Explanation explanation) {
        return new TemplateObject()
                .put("Subject", explanation.getSubject().name().toLowerCase(Locale.ROOT))
                .put("ID", explanation.getId())
                .put("Name", explanation.getName())
                .put("Others", List.copyOf(explanation.getOthersList()))
                .put("Cause", explanation.getCause())
                .put("Summary", explanation.getSummary())
                .put("Details", List.copyOf(explanation.getDetailsList()))
                .put("LastOutput", List.copyOf(explanation.getLastOutputList()))
                .put("NextTry",
                        explanation.hasNextTry() ? ProtoTime.toDuration(explanation.getNextTry()) : Duration.ZERO)
                .put("Step", explanation.getStep())
                .put("Command", explanation.getCommand())
                .put("Urgency", switch (explanation.getUrgency()) {
                    case URGENCY_BROKEN -> "broken";
                    case URGENCY_WAITS -> "waits";
                    case URGENCY_NOTE -> "note";
                    case URGENCY_UNSPECIFIED, UNRECOGNIZED -> "";
                })
                .put("Since", explanation.hasSince()
                        ? Instant.ofEpochSecond(explanation.getSince().getSeconds()).toString()
                        : "")
                .put("FollowsFrom", origins(explanation));
    }

    private static List<String> origins(Explanation explanation) {
        List<String> origins = new ArrayList<>();
        for (Origin origin : explanation.getFollowsFromList()) {
            origins.add(origin.getWords());
        }
        return origins;
    }

    private static long secondsUntilRetry(Explanation explanation) {
        return Math.max(1, ProtoTime.toDuration(explanation.getNextTry()).plusMillis(999).toSeconds());
    }

    private static List<String> nextStep(Explanation explanation) {
        List<String> lines = new ArrayList<>();
        if (!explanation.getStep().isEmpty()) {
            lines.add("  next step: " + explanation.getStep());
        }
        if (!explanation.getCommand().isEmpty()) {
            lines.add("    " + explanation.getCommand());
        }
        return lines;
    }

    private static String subject(Explanation explanation) {
        return switch (explanation.getSubject()) {
            case NODE -> "node " + explanation.getName();
            case SERVICE -> "service " + explanation.getName();
            case STACK -> "stack " + explanation.getName();
            case CLUSTER, TASK, UNRECOGNIZED -> names(explanation);
        };
    }

    private static String names(Explanation explanation) {
        if (explanation.getOthersCount() >= MAX_NAMES) {
            return explanation.getName() + " and " + explanation.getOthersCount() + " more";
        }
        List<String> names = new ArrayList<>(List.of(explanation.getName()));
        names.addAll(explanation.getOthersList());
        return String.join(", ", names);
    }
}

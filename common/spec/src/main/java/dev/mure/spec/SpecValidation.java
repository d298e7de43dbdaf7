package dev.mure.spec;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.features.UnknownFields;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks what a user asks for, before defaults are filled in. Each fault is one line that says what, where and what to do. */
public final class SpecValidation {

    public static final int MAX_REPLICAS = 100_000;
    private static final int MAX_NAME = 63;
    /** Longer waits are mistakes, and sums of shorter ones can't overflow a clock in milliseconds. */
    private static final Duration MAX_DURATION = Durations.fromDays(3650);

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_-]*[a-zA-Z0-9])?");

    private SpecValidation() {}

    /**
     * Checks a whole spec.
     *
     * @throws InvalidSpecException with the first fault found
     */
    public static void check(ServiceSpec spec) throws InvalidSpecException {
        require(spec.getSerializedSize() <= SpecLimits.REQUEST_BYTES - 4096,
                "the service spec has " + spec.getSerializedSize()
                        + " bytes: at most 1 MiB can be stored");
        Optional<String> unknown = UnknownFields.first("spec", spec);
        require(unknown.isEmpty(),
                unknown.orElse("") + " is not known to this manager: install the version that the client has");
        checkName(spec.getName());
        checkLabels("labels", spec.getLabelsList());
        int replicas = spec.getReplicated().getReplicas();
        require(Integer.compareUnsigned(replicas, MAX_REPLICAS) <= 0,
                "replicas: " + Integer.toUnsignedString(replicas) + " is too many: at most " + MAX_REPLICAS);
        int completions = spec.getReplicatedJob().getTotalCompletions();
        require(Integer.compareUnsigned(completions, MAX_REPLICAS) <= 0, "replicas: "
                + Integer.toUnsignedString(completions) + " is too many: at most " + MAX_REPLICAS);
        require(Integer.compareUnsigned(spec.getReplicatedJob().getMaxConcurrent(), MAX_REPLICAS) <= 0,
                "max-concurrent: " + Integer.toUnsignedString(spec.getReplicatedJob().getMaxConcurrent())
                        + " is too many: at most " + MAX_REPLICAS);
        if (spec.hasReplicatedJob() || spec.hasGlobalJob()) {
            require(spec.getUpdate().equals(UpdateConfig.getDefaultInstance())
                    && spec.getRollback().equals(UpdateConfig.getDefaultInstance()),
                    "jobs may not have an update config: leave out update-… and rollback-…");
        }
        require(!(spec.hasGlobal() || spec.hasGlobalJob()) || spec.getTask().getPlacement().getMaxReplicas() == 0,
                "replicas-max-per-node: a global service has one task on each node in any case");
        TaskSpecValidation.check(ExampleTask.of(spec).spec());
        PortValidation.check(spec);
        NetworkValidation.check(spec);
        new UpdateConfigValidation("update-").check(spec.getUpdate());
        new UpdateConfigValidation("rollback-").check(spec.getRollback());
        if (spec.hasMaxUnavailable()) {
            checkShare("max-unavailable", spec.getMaxUnavailable(), 1);
        }
    }

    private static void checkName(String name) throws InvalidSpecException {
        require(!name.isEmpty(), "name: a service needs a name");
        require(name.length() <= MAX_NAME,
                "name: " + quoted(name) + " is too long: a service name has at most " + MAX_NAME + " characters");
        require(NAME.matcher(name).matches(), "name: " + quoted(name)
                + " must be valid as a DNS name component: letters, digits, '-' and '_', first and last a letter or digit");
    }

    public static void checkImage(String image) throws InvalidSpecException {
        require(!image.isEmpty(), "image: image reference must be provided, for example redis:3.0.6");
        require(ImageReference.isValid(image), "image: " + quoted(image)
                + " is not a valid repository/tag: use [HOST[:PORT]/]NAME[:TAG][@DIGEST], the name in lower case");
    }

    static void checkDuration(String where, Duration duration) throws InvalidSpecException {
        require(Durations.isValid(duration), where + ": not a valid duration");
        require(!Durations.isNegative(duration), where + ": " + Durations.toString(duration) + " cannot be negative");
        require(Durations.compare(duration, MAX_DURATION) <= 0,
                where + ": " + Durations.toString(duration) + " is too long: at most 3650 days");
    }

    public static void checkLabels(String where, List<Label> labels) throws InvalidSpecException {
        require(labels.size() <= SpecLimits.LABELS,
                where + ": " + labels.size() + " are too many: at most " + SpecLimits.LABELS);
        Set<String> keys = new HashSet<>();
        for (Label label : labels) {
            require(label.getKey().length() <= SpecLimits.LABEL_KEY, where + ": " + quoted(label.getKey())
                    + " is too long: a key has at most " + SpecLimits.LABEL_KEY + " characters");
            require(label.getValue().length() <= SpecLimits.LABEL_VALUE, where + ": the value of "
                    + quoted(label.getKey()) + " is too long: at most " + SpecLimits.LABEL_VALUE + " characters");
            require(!label.getKey().isEmpty(), where + ": a label needs a key");
            require(keys.add(label.getKey()), where + ": " + quoted(label.getKey()) + " is given twice");
            checkText(where, List.of(label.getKey(), label.getValue()));
        }
    }

    /**
     * Checks a number of slots that is given.
     *
     * @param least the smallest count allowed; a percentage is at least 1 in any case
     */
    static void checkShare(String where, Share share, int least) throws InvalidSpecException {
        switch (share.getKindCase()) {
            case COUNT -> checkCount(where, share.getCount(), least);
            case PERCENT -> {
                String given = Integer.toUnsignedString(share.getPercent()) + '%';
                require(share.getPercent() >= 1 && share.getPercent() <= 100,
                        where + ": " + given + " is not possible: use 1% to 100%, or a number of slots");
            }
            case KIND_NOT_SET ->
                    throw new InvalidSpecException(where + ": give a number of slots or a percentage");
        }
    }

    private static void checkCount(String where, int count, int least) throws InvalidSpecException {
        require(Integer.compareUnsigned(count, MAX_REPLICAS) <= 0, where + ": " + Integer.toUnsignedString(count)
                + " is too many: at most " + MAX_REPLICAS + (least == 0 ? ", 0 for all at once" : ""));
        require(count >= least, where + ": " + count + " is too few: at least " + least);
    }

    /** The kernel ends strings at NUL: what follows would be lost without a word. */
    static void checkText(String where, List<String> texts) throws InvalidSpecException {
        for (String text : texts) {
            require(text.indexOf('\0') < 0, where + ": " + quoted(text) + " holds a NUL character");
        }
    }

    static void require(boolean holds, String message) throws InvalidSpecException {
        if (!holds) {
            throw new InvalidSpecException(message);
        }
    }

    /** In quotes, on one line and short, whatever a client sent. */
    public static String quoted(String text) {
        String line = text.codePoints()
                .limit(80)
                .map(c -> Character.isISOControl(c) ? '?' : c)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        return '"' + line + (text.codePointCount(0, text.length()) > 80 ? "…" : "") + '"';
    }
}

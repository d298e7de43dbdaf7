package dev.mure.spec;

import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.BackupRetention;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings of a backup policy. Each is both a flag of {@code mure volume update} and a key in compose files. */
public enum BackupSetting {
    SCHEDULE("backup-schedule", "schedule.cron", "CRON",
            "When to back up, such as @hourly or '17 3 * * *'; '' for only on request."),
    TIMEZONE("backup-timezone", "schedule.time_zone", "ZONE",
            "Time zone of the schedule, such as Europe/Berlin (default UTC)."),
    TO("backup-to", "destinations", "DESTINATION", "'cluster' for another node's disk (default), or"
            + " s3=URL,credentials=SECRET,password=SECRET."),
    KEEP("backup-keep", "keep", "COUNTS",
            "Snapshots to keep: last, hourly, daily, weekly, monthly (default last=6,daily=7). Manual and scheduled"
                    + " ones are counted apart."),
    MAX_PAUSE("backup-max-pause", "max_pause", "DURATION",
            "Longest pause of the tasks (default 10s); 0 for none, so that files may change during the copy."),
    BEFORE("backup-before", "before", "COMMAND",
            "Shell command that runs in the task first, such as a dump into the volume."),
    READ_BACK("backup-read-back", "read_back", "BOOL",
            "Whether backups read a part of the stored data, so that all is read in a month (default true)."),
    NODE("backup-node", "node", "NODE", "Node that runs restic and keeps the 'cluster' backups (default: any other).");

    public static final String S3_NOTATION = "s3=URL,credentials=SECRET,password=SECRET";

    private static final String CLUSTER = "cluster";
    private static final Pattern COUNT = Pattern.compile("(last|hourly|daily|weekly|monthly)=([0-9]{1,6})");

    private final String key;
    private final String field;
    private final String label;
    private final String description;

    BackupSetting(String key, String field, String label, String description) {
        this.key = key;
        this.field = field;
        this.label = label;
        this.description = description;
    }

    /** Returns the compose key, which is also the flag's name without its dashes. */
    public String key() {
        return key;
    }

    /** Returns the path of the field in a policy. */
    public String field() {
        return field;
    }

    /** Returns the placeholder for the value in help texts. */
    public String label() {
        return label;
    }

    public String description() {
        return description;
    }

    public boolean isRepeatable() {
        return this == TO;
    }

    /**
     * Replaces the setting. An empty text restores its default.
     *
     * @param texts at least one
     * @throws InvalidSpecException if a text is malformed
     */
    public void set(BackupPolicy.Builder policy, List<String> texts) throws InvalidSpecException {
        String text = texts.getLast();
        switch (this) {
            case SCHEDULE -> {
                if (text.isEmpty()) {
                    policy.clearSchedule();
                } else {
                    policy.getScheduleBuilder().setCron(text);
                }
            }
            case TIMEZONE -> {
                if (!text.isEmpty() || policy.hasSchedule()) {
                    policy.getScheduleBuilder().setTimeZone(text);
                }
            }
            case TO -> {
                policy.clearDestinations();
                for (String destination : texts) {
                    policy.addDestinations(parseDestination(key, destination));
                }
            }
            case KEEP -> policy.setKeep(text.isEmpty() ? BackupPolicies.DEFAULT_KEEP : parseRetention(text));
            case MAX_PAUSE -> policy.setMaxPause(
                    ProtoTime.toProto(text.isEmpty() ? BackupPolicies.DEFAULT_MAX_PAUSE : parseDuration(text)));
            case BEFORE -> policy.clearBefore().addAllBefore(ShellCommand.of(text));
            case READ_BACK -> {
                policy.clearReadBack();
                if (!text.isEmpty()) {
                    policy.setReadBack(parseBoolean(text));
                }
            }
            case NODE -> policy.setNode(text);
        }
    }

    /** Returns the texts that {@link #set} reads as the policy's setting; none if it is not set. */
    public List<String> format(BackupPolicy policy) {
        Stream<String> texts = switch (this) {
            case SCHEDULE -> Stream.of(policy.getSchedule().getCron());
            case TIMEZONE -> Stream.of(policy.getSchedule().getTimeZone());
            case TO -> policy.getDestinationsList().stream().map(BackupSetting::formatDestination);
            case KEEP -> Stream.of(formatRetention(policy.getKeep()));
            case MAX_PAUSE -> Stream.of(
                    policy.hasMaxPause() ? GoDuration.format(ProtoTime.toDuration(policy.getMaxPause())) : "");
            case BEFORE -> Stream.of(ShellCommand.format(policy.getBeforeList()));
            case READ_BACK -> Stream.of(policy.hasReadBack() ? String.valueOf(policy.getReadBack()) : "");
            case NODE -> Stream.of(policy.getNode());
        };
        return texts.filter(text -> !text.isEmpty()).toList();
    }

    /** Parses a destination. The error does not repeat the text, in which a user may have put a key. */
    public static BackupDestination parseDestination(String subject, String text) throws InvalidSpecException {
        if (text.isEmpty() || text.equals(CLUSTER)) {
            return BackupDestination.getDefaultInstance();
        }
        String[] options = text.split(",", -1);
        Map<String, String> values = new HashMap<>();
        for (String option : options) {
            String[] parts = option.split("=", 2);
            if (parts.length == 2 && !parts[1].isBlank()) {
                values.put(parts[0].strip(), parts[1].strip());
            }
        }
        if (options.length != values.size() || !values.keySet().equals(Set.of("s3", "credentials", "password"))) {
            throw new InvalidSpecException(subject, "write " + CLUSTER + ", or " + S3_NOTATION
                    + " with the names of two secrets");
        }
        return BackupDestination.newBuilder()
                .setS3(values.getOrDefault("s3", "").replaceFirst("(?<=[^/])/$", ""))
                .setCredentialsSecret(values.getOrDefault("credentials", ""))
                .setPasswordSecret(values.getOrDefault("password", ""))
                .build();
    }

    public static String formatDestination(BackupDestination destination) {
        return destination.getS3().isEmpty()
                ? CLUSTER
                : "s3=" + destination.getS3() + ",credentials=" + destination.getCredentialsSecret() + ",password="
                        + destination.getPasswordSecret();
    }

    private BackupRetention parseRetention(String text) throws InvalidSpecException {
        BackupRetention.Builder keep = BackupRetention.newBuilder();
        for (String item : text.split(",", -1)) {
            Matcher count = COUNT.matcher(item.strip());
            if (!count.matches()) {
                throw new InvalidSpecException(key, SpecValidation.quote(item)
                        + " is not valid: write counts for last, hourly, daily, weekly or monthly, such as"
                        + " last=6,daily=7");
            }
            keep.setField(BackupRetention.getDescriptor().findFieldByName(count.group(1)),
                    Integer.parseInt(count.group(2)));
        }
        return keep.build();
    }

    private static String formatRetention(BackupRetention keep) {
        return keep.getAllFields().entrySet().stream().map(count -> count.getKey().getName() + "=" + count.getValue())
                .collect(Collectors.joining(","));
    }

    private boolean parseBoolean(String text) throws InvalidSpecException {
        if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
            throw new InvalidSpecException(key, SpecValidation.quote(text) + " is not valid: write true or false");
        }
        return Boolean.parseBoolean(text);
    }

    private Duration parseDuration(String text) throws InvalidSpecException {
        try {
            return GoDuration.parse(text);
        } catch (IllegalArgumentException e) {
            throw new InvalidSpecException(
                    key, SpecValidation.quote(text) + " is not valid: write " + GoDuration.EXPECTED);
        }
    }
}

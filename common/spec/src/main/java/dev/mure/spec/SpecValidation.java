package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import com.google.protobuf.Duration;
import dev.mure.features.CronShorthands;
import dev.mure.features.UnknownFields;
import dev.mure.node.template.TaskTemplate;
import dev.mure.spec.SpecProblem.Syntax;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.v1.Label;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Validates a service spec as the user sent it, before defaults are applied. Each problem is one line that states the
 * problem, its location and the fix.
 */
public final class SpecValidation {

    public static final int MAX_REPLICAS = 100_000;
    public static final int MAX_CRON_LENGTH = 256;
    static final String CRON_FIELDS = "[\\w*/,-]+( +[\\w*/,-]+){4}";
    private static final int MAX_NAME = 63;

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_-]*[a-zA-Z0-9])?");

    private SpecValidation() {}

    /**
     * Validates a whole spec.
     *
     * @throws InvalidSpecException for the first error found
     */
    public static void check(ServiceSpec spec) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> check(spec, problems));
    }

    /** Returns a line for each setting that is accepted but may not behave as its author expects. */
    public static List<String> warnings(ServiceSpec spec) {
        return ProblemCollector.collect(Syntax.FLAGS, problems -> check(spec, problems)).stream()
                .filter(problem -> !problem.isError()).map(SpecProblem::message).toList();
    }

    /** Checks only the size, for a spec that has grown by its defaults and by the ids that it refers to. */
    public static void checkSize(ServiceSpec spec) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> checkSize(spec, problems));
    }

    private static boolean checkSize(ServiceSpec spec, ProblemCollector problems) {
        return problems.require(spec.getSerializedSize() <= SpecLimits.SPEC_BYTES,
                "the service spec has " + spec.getSerializedSize() + " bytes, at most " + SpecLimits.SPEC_BYTES
                        + " can be stored: move long values into configs");
    }

    static void check(ServiceSpec spec, ProblemCollector problems) {
        if (!checkSize(spec, problems)) {
            return;
        }
        UnknownFields.findFirst("spec", spec).ifPresent(unknown -> problems
                .fail(unknown + " is not known to this manager: install the same version as the client"));
        checkName(spec.getName(), problems.field("name", "name"));
        problems.field("labels", "labels").checkLabels(spec.getLabelsList());
        ShareVolumes.check(spec, problems);
        VolumeElsewhereLabel.check(spec, problems);
        checkMode(spec, problems);
        if (spec.hasSchedule()) {
            checkSchedule(spec, problems);
        }
        checkJobTimeout(spec, problems.field("job_timeout", "job-timeout"));
        ExampleTask example = ExampleTask.of(spec);
        example.unrendered().forEach(line -> problems.warnIf(true, line));
        TaskSpecValidation.check(example.spec(), problems.field("task"));
        PortValidation.check(spec, problems);
        NetworkValidation.check(spec, problems);
        DomainValidation.check(spec, problems);
        new UpdateConfigValidation("update-").check(DomainLabels.apply(spec).getUpdate(), problems.field("update"));
        problems.field("rollback.shares", "rollback-shares").require(spec.getRollback().getSharesCount() == 0,
                "a rollback has no stages: leave out the shares");
        new UpdateConfigValidation("rollback-").check(spec.getRollback(), problems.field("rollback"));
        if (spec.hasMaxUnavailable()) {
            problems.field("max_unavailable", "max-unavailable").checkShare(spec.getMaxUnavailable(), 1);
        }
    }

    private static void checkName(String name, ProblemCollector problems) {
        if (problems.require(!name.isEmpty(), "a service needs a name")) {
            problems.require(name.length() <= MAX_NAME,
                    quote(name) + " is too long: a service name has at most " + MAX_NAME + " characters");
            problems.require(NAME.matcher(name).matches(), quote(name) + " must be valid as a DNS name component:"
                    + " letters, digits, '-' and '_', first and last a letter or digit");
        }
    }

    private static void checkMode(ServiceSpec spec, ProblemCollector problems) {
        checkCount(spec.getReplicated().getReplicas(), problems.field("replicated.replicas", "replicas"));
        checkCount(spec.getReplicatedJob().getTotalCompletions(),
                problems.field("replicated_job.total_completions", "replicas"));
        checkCount(spec.getReplicatedJob().getMaxConcurrent(),
                problems.field("replicated_job.max_concurrent", "max-concurrent"));
        if (spec.hasReplicatedJob() || spec.hasGlobalJob()) {
            problems.field("update").require(spec.getUpdate().equals(UpdateConfig.getDefaultInstance()),
                    "jobs may not have an update config: leave out update-… and rollback-…");
            problems.field("rollback").warnIf(!spec.getRollback().equals(UpdateConfig.getDefaultInstance()),
                    "the rollback config of a job has no effect: leave it out");
        }
    }

    private static void checkJobTimeout(ServiceSpec spec, ProblemCollector problems) {
        Duration timeout = spec.getJobTimeout();
        if (!timeout.equals(Duration.getDefaultInstance()) && problems.checkDuration(timeout)) {
            problems.require(spec.hasReplicatedJob() || spec.hasGlobalJob(), "only a job can have a timeout: create it"
                    + " with " + problems.spelling("--mode", "deploy.mode") + " replicated-job or global-job");
            problems.require(timeout.getSeconds() >= 1, "must be at least 1s, or 0 for no limit");
        }
    }

    /** Only managers parse the expression's fields, so that no client loads the cron library. */
    private static void checkSchedule(ServiceSpec spec, ProblemCollector problems) {
        ProblemCollector cron = problems.field("schedule.cron", "schedule");
        cron.require(spec.hasReplicatedJob() || spec.hasGlobalJob(), "only a job can have a schedule: create it with "
                + problems.spelling("--mode", "deploy.mode") + " replicated-job or global-job");
        String expression = spec.getSchedule().getCron();
        if (cron.require(expression.length() <= MAX_CRON_LENGTH,
                quote(expression) + " is too long: at most " + MAX_CRON_LENGTH + " characters")) {
            checkExpression(expression.strip(), cron);
        }
        String zone = spec.getSchedule().getTimeZone();
        problems.field("schedule.time_zone", "schedule-timezone").require(
                zone.isEmpty() || ScheduleText.isKnownZone(zone),
                quote(zone) + " is not a known time zone: write a name such as Europe/Berlin");
        RestartPolicy restart = spec.getTask().getRestart();
        boolean retries = restart.getCondition() == RestartPolicy.Condition.ON_FAILURE
                || restart.getCondition() == RestartPolicy.Condition.ANY;
        cron.warnIf(retries && restart.getMaxAttempts() == 0,
                "a failing run is retried until the next due time, and only then counts as failed: set "
                        + problems.spelling("--restart-max-attempts", "max_attempts in the restart policy"));
    }

    private static void checkExpression(String expression, ProblemCollector problems) {
        String fields = "minute, hour, day, month and weekday, such as \"17 3 * * *\"";
        if (CronShorthands.expand(expression).matches(CRON_FIELDS)) {
            CronShorthands.findOverlongStep(expression).ifPresent(item -> problems.warnIf(true, quote(item)
                    + " selects only its first value, because a step does not carry over into the next field"));
        } else if (expression.equals("@reboot")) {
            problems.fail("@reboot is not supported: to run once on each node, leave out the schedule and use "
                    + problems.spelling("--mode", "deploy.mode") + " global-job");
        } else if (expression.startsWith("@")) {
            problems.fail(quote(expression) + " is not supported: write @hourly, @daily, @weekly, @monthly or @yearly,"
                    + " or " + fields);
        } else if (expression.startsWith("TZ=") || expression.startsWith("CRON_TZ=")) {
            problems.fail("a time zone in the expression is not supported: set "
                    + problems.spelling("--schedule-timezone", "schedule-timezone") + " instead");
        } else {
            problems.fail(quote(expression) + " is not a cron expression: write " + fields);
        }
    }

    private static void checkCount(int count, ProblemCollector problems) {
        problems.require(Integer.compareUnsigned(count, MAX_REPLICAS) <= 0,
                Integer.toUnsignedString(count) + " is too many: at most " + MAX_REPLICAS);
    }

    public static void checkImage(String image) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> TaskSpecValidation.checkImage(image, problems));
    }

    public static void checkLabels(String subject, List<Label> labels) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> problems.withSubject(subject).checkLabels(labels));
    }

    /** Returns a name unchanged, or quoted if it could be misread. */
    public static String quoteIfNeeded(String name) {
        String quoted = quote(name);
        return quoted.equals('"' + name + '"') && !name.contains(" ") ? name : quoted;
    }

    /** Quotes untrusted input for a message, truncating it and replacing control characters. */
    public static String quote(String text) {
        String line = text.codePoints()
                .limit(80)
                .map(c -> Character.isISOControl(c) ? '?' : c)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        return '"' + line + (text.codePointCount(0, text.length()) > 80 ? "…" : "") + '"';
    }

    /**
     * A service's task spec with its templates rendered for a sample task, so that the spec can be validated.
     *
     * @param unrendered a warning for each value that references the task but cannot be rendered. That is not an error,
     *     because applications have their own templates
     */
    public record ExampleTask(TaskSpec spec, List<String> unrendered) {

        public static ExampleTask of(ServiceSpec service) {
            TaskTemplate.Task task = new TaskTemplate.Task("s", service.getName(),
                    SpecTemplates.toLabelMap(service.getLabelsList()),
                    new TaskTemplate.Node("n", "node", "linux", "x86_64"),
                    "t",
                    service.getName() + ".1.t", 1);
            List<String> warnings = new ArrayList<>();
            TaskSpec rendered = SpecTemplates.mapValues(service.getTask(), text -> {
                try {
                    return TaskTemplate.isTemplated(text) ? TaskTemplate.renderValue(text, task) : text;
                } catch (IllegalArgumentException e) {
                    warnings.add(describe(text, service) + " is left unexpanded: " + e.getMessage());
                    return text;
                }
            });
            return new ExampleTask(rendered, List.copyOf(warnings));
        }

        /** Names a variable instead of quoting its value. */
        private static String describe(String text, ServiceSpec service) {
            return service.getTask().getContainer().getEnvList().stream()
                    .filter(variable -> variable.equals(Variables.name(variable) + '=' + text)).findFirst()
                    .map(variable -> "the variable " + quote(Variables.name(variable))).orElse(quote(text));
        }
    }
}

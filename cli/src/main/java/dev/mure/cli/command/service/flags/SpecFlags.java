package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.FieldFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.RemovalWarnings;
import dev.mure.cli.command.UnsupportedFlag;
import dev.mure.cli.command.policy.PolicyFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.docker.text.ShareText;
import dev.mure.docker.text.ShellWords;
import dev.mure.features.ProtoTime;
import dev.mure.spec.ShareVolumes;
import dev.mure.spec.SharedMemory;
import dev.mure.spec.ShellCommand;
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.GlobalJobMode;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.Schedule;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The flags that {@code create} and {@code update} share, and their effect on a service's spec. Fields whose flags are
 * not given stay unchanged.
 */
public final class SpecFlags {
    /** The schema's upper bound. */
    public static final int MAX_REPLICAS = 100_000;

    static final String UPDATES_GROUP = "Updates";
    public static final String MODES = "replicated, global, replicated-job or global-job";

    private static final String SHARE_VOLUMES = "--share-volumes";

    private SpecFlags() {}

    /** Docker's flags that apply only to Windows containers. */
    private static final List<UnsupportedFlag> UNSUPPORTED_FLAGS = List.of(
            new UnsupportedFlag("--isolation", true, List.of("", "default"), "it applies to Windows containers only"),
            new UnsupportedFlag("--credential-spec", true, List.of(""), "it applies to Windows containers only"));

    public static FlagSpecs declare(FlagSpecs specs) {
        UNSUPPORTED_FLAGS.forEach(flag -> flag.declare(specs));
        specs.value("--replicas", "COUNT", "Number of tasks; for a job, the number of completions. Default 1.")
                .value("--max-concurrent", "COUNT", "Number of job tasks to run concurrently; 0 = all (default).")
                .value("--job-timeout", "DURATION",
                        "Stop a run of a job that takes longer, with all its tasks and retries, and fail it; 0 = no"
                                + " limit (default).");
        specs.flagOrValue(SHARE_VOLUMES,
                "Let several tasks write the same volume or directory at once; false = never. A list of targets, as in"
                        + " `--share-volumes=/uploads,/data`, shares only these. Default: all but those that look like"
                        + " a database's.");
        ScheduleFlags.declare(specs);
        specs.group(UPDATES_GROUP)
                .value("--max-unavailable", "N|P%",
                        "Maximum number of tasks that updates, rollbacks, restarts and drains together take out of service,"
                                + " and of members that a scale-down stops at a time;"
                                + " none = as many as the parallelism, not counting tasks that cannot be placed, crash"
                                + " repeatedly or have been down for long (default).");
        PolicyFlags.UPDATE.declare(specs);
        PolicyFlags.ROLLBACK.declare(specs);
        SpecTable.FIELDS.forEach(flag -> flag.declare(specs.group(SpecTable.group(flag.path()))));
        specs.group("Resources").value("--shm-size", "BYTES",
                "Size of /dev/shm, for example 256M; 0 = the engine's default, 64M. Short for a tmpfs mount.");
        HealthFlags.declare(specs.group("Health"));
        CapabilityFlags.declare(specs.group("Container"));
        LogFlags.declare(specs);
        return specs.group("").flag("-d", "--detach", "Do not wait for the service to converge.")
                .flag("-q", "--quiet", "Print no progress.");
    }

    /** Declares the list flags of {@code create}. */
    public static FlagSpecs declareLists(FlagSpecs specs) {
        SpecTable.LISTS.forEach(list -> list.declareForCreate(specs.group(SpecTable.group(list))));
        return specs.group("");
    }

    /** Returns the path of the field that each flag of {@code create} sets. A flag follows those that it requires. */
    public static Map<String, String> fields() {
        Map<String, String> fields = new LinkedHashMap<>();
        SpecTable.LISTS.forEach(list -> fields.put(list.name(), list.accessor().paths().getFirst()));
        HealthFlags.FIELDS.forEach(flag -> fields.put(flag.name(), flag.path()));
        fields.put("--schedule", "schedule.cron");
        fields.put("--schedule-timezone", "schedule.time_zone");
        fields.put("--job-timeout", "job_timeout");
        fields.put("--replicas", "replicated.replicas");
        fields.put("--max-concurrent", "replicated_job.max_concurrent");
        fields.put("--max-unavailable", "max_unavailable");
        fields.put(SHARE_VOLUMES, "share_volumes");
        fields.put("--cap-add", "task.container.capability_add");
        fields.put("--cap-drop", "task.container.capability_drop");
        fields.put("--log-driver", "task.log_driver.name");
        fields.put("--log-opt", "task.log_driver.options");
        for (List<FieldFlag> rows : List.of(PolicyFlags.UPDATE.all(), PolicyFlags.ROLLBACK.all(), SpecTable.FIELDS)) {
            rows.forEach(flag -> fields.put(flag.name(), flag.path()));
        }
        return fields;
    }

    /** Returns the inverses of the parsers that produce a whole message, for the flags that Compose has no key for. */
    public static Map<String, Function<Object, String>> formatters() {
        return Map.of("--domain", domain -> DomainText.format((Domain) domain),
                "--primary-cmd", words -> ShellCommand.format(((List<?>) words).stream().map(String::valueOf).toList()),
                "--health-http", probe -> HealthFlags.formatHttp((HealthProbe) probe),
                "--health-tcp", probe -> HealthFlags.formatTcp((HealthProbe) probe));
    }

    /** Applies the flags of {@code create} to a spec that has its mode. */
    public static void applyToNew(Flags flags, ServiceSpec.Builder spec, CliEnvironment environment) {
        SpecTable.LISTS.forEach(list -> list.applyToNew(flags, spec, environment));
        apply(flags, spec);
    }

    private static void apply(Flags flags, ServiceSpec.Builder spec) {
        UNSUPPORTED_FLAGS.forEach(flag -> flag.check(flags));
        if (flags.has("--replicas")) {
            scale(spec, flags.count("--replicas", MAX_REPLICAS),
                    () -> new CliUsageException("replicas can only be used with replicated or replicated-job mode"));
        }
        if (flags.has("--max-concurrent")) {
            if (!spec.hasReplicatedJob()) {
                throw new CliUsageException("max-concurrent can only be used with replicated-job mode");
            }
            spec.getReplicatedJobBuilder().setMaxConcurrent(flags.count("--max-concurrent", MAX_REPLICAS));
        }
        if (flags.has("--job-timeout")) {
            applyJobTimeout(flags, spec);
        }
        ScheduleFlags.apply(flags, spec);
        String sharing = flags.value(SHARE_VOLUMES);
        if (sharing != null) {
            (sharing.isEmpty() ? Optional.of(ShareVolumes.UNSET) : ShareVolumes.parse(sharing))
                    .orElseThrow(() -> Flags.invalid(SHARE_VOLUMES, sharing, ShareVolumes.EXPECTED)).applyTo(spec);
        }
        String unavailable = flags.value("--max-unavailable");
        if (unavailable != null) {
            if (unavailable.equals("none")) {
                spec.clearMaxUnavailable();
            } else {
                Share share = flags.share("--max-unavailable");
                if (ShareText.isZero(share)) {
                    throw Flags.invalid("--max-unavailable", unavailable,
                            "at least 1 or 1%, or none for no limit of its own");
                }
                spec.setMaxUnavailable(share);
            }
        }
        if ((spec.hasReplicatedJob() || spec.hasGlobalJob()) && "any".equals(flags.value("--restart-condition"))) {
            throw new CliUsageException(
                    "restart-condition any can't be used with jobs, which run to completion: use on-failure or none");
        }
        PolicyFlags.UPDATE.apply(flags, spec);
        PolicyFlags.ROLLBACK.apply(flags, spec);
        SpecTable.FIELDS.forEach(flag -> flag.apply(flags, spec));
        if (flags.has("--shm-size")) {
            SharedMemory.resize(spec.getTaskBuilder().getContainerBuilder(), flags.bytes("--shm-size"));
        }
        HealthFlags.apply(flags, spec);
        CapabilityFlags.apply(flags, spec.getTaskBuilder().getContainerBuilder());
        LogFlags.apply(flags, spec.getTaskBuilder());
        if (spec.getTask().getResources().getMemorySwappiness() < 0) {
            spec.getTaskBuilder().getResourcesBuilder().clearMemorySwappiness();
        }
    }

    private static void applyJobTimeout(Flags flags, ServiceSpec.Builder spec) {
        if (!spec.hasReplicatedJob() && !spec.hasGlobalJob()) {
            throw new CliUsageException("job-timeout can only be used with replicated-job or global-job mode");
        }
        if (flags.duration("--job-timeout").isZero()) {
            spec.clearJobTimeout();
        } else {
            spec.setJobTimeout(ProtoTime.toProto(flags.duration("--job-timeout")));
        }
    }

    /**
     * Sets the replicas of a service, or the total completions of a job.
     *
     * @param globalModeError supplies the exception for a global service or job, which cannot be scaled
     */
    public static void scale(ServiceSpec.Builder spec, int replicas, Supplier<RuntimeException> globalModeError) {
        switch (spec.getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> spec.getReplicatedBuilder().setReplicas(replicas);
            case REPLICATED_JOB -> {
                ReplicatedJobMode.Builder job = spec.getReplicatedJobBuilder();
                // A job that runs all its tasks concurrently continues to do so.
                if (job.getMaxConcurrent() == job.getTotalCompletions()) {
                    job.clearMaxConcurrent();
                }
                job.setTotalCompletions(replicas);
            }
            case GLOBAL, GLOBAL_JOB -> throw globalModeError.get();
        }
    }

    /** Builds the spec for {@code create}. */
    public static ServiceSpec forCreate(Flags flags, String name, CliEnvironment environment) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName(name);
        String mode = flags.value("--mode");
        String defaultMode = ScheduleFlags.setsSchedule(flags) ? "replicated-job" : "replicated";
        switch (mode == null ? defaultMode : mode) {
            case "replicated" -> spec.getReplicatedBuilder().setReplicas(1);
            case "global" -> spec.setGlobal(GlobalMode.getDefaultInstance());
            case "replicated-job" -> spec.setReplicatedJob(ReplicatedJobMode.getDefaultInstance());
            case "global-job" -> spec.setGlobalJob(GlobalJobMode.getDefaultInstance());
            default -> throw Flags.invalid("--mode", String.valueOf(mode), MODES);
        }
        ContainerSpec.Builder container = spec.getTaskBuilder().getContainerBuilder();
        container.setImage(flags.arguments().getFirst());
        container.addAllArgs(flags.arguments().subList(1, flags.arguments().size()));
        container.addAllEnv(
                new EnvEdits(environment).addFiles("--env-file", flags.values("--env-file")).entries());
        applyToNew(flags, spec, environment);
        return buildNormalized(spec);
    }

    /** Builds the spec, omitting an endpoint spec that has only defaults, as the managers do. */
    private static ServiceSpec buildNormalized(ServiceSpec.Builder spec) {
        EndpointSpec endpoint = spec.getEndpoint();
        return endpoint.getPortsCount() == 0 && endpoint.getDomainsCount() == 0
                && endpoint.getMode() != EndpointSpec.Mode.DNSRR
                && !endpoint.hasDrainPeriod() && !endpoint.hasShutdownDelay()
                        ? spec.clearEndpoint().build()
                        : spec.build();
    }

    /** Rejects the flags of {@code update} that are wrong for any service, by applying them to one that fits them. */
    public static void checkUpdate(Flags flags, CliEnvironment environment) {
        ServiceSpec.Builder fitting = ServiceSpec.newBuilder().setSchedule(Schedule.getDefaultInstance());
        if (flags.has("--max-concurrent") || flags.has("--job-timeout")) {
            fitting.setReplicatedJob(ReplicatedJobMode.getDefaultInstance());
        }
        fitting.getTaskBuilder().getContainerBuilder().getHealthBuilder().getProbeBuilder().setHttpPath("/");
        forUpdate(flags, fitting.build(), environment);
    }

    /** Builds the new spec for {@code update}. */
    public static ServiceSpec forUpdate(Flags flags, ServiceSpec current, CliEnvironment environment) {
        ServiceSpec.Builder spec = VolumeElsewhereLabel.unapply(DomainLabels.unapply(current)).toBuilder();
        apply(flags, spec);
        SpecTable.LISTS.forEach(list -> list.apply(flags, spec, environment));
        DomainEdits.keepProtections(flags, current, spec);
        TaskSpec.Builder task = spec.getTaskBuilder();
        if (flags.isSet("--force")) {
            task.setForceUpdate(task.getForceUpdate() + 1);
        }
        ContainerSpec.Builder container = task.getContainerBuilder();
        String image = flags.value("--image");
        if (image != null) {
            container.setImage(image);
            if (task.getPlacement().getPlatformsCount() > 0) {
                // The Docker CLI stored the platforms of the previous image there.
                task.getPlacementBuilder().clearPlatforms();
            }
        }
        String arguments = flags.value("--args");
        if (arguments != null) {
            container.clearArgs().addAllArgs(Flags.parse("--args", arguments, ShellWords::split));
        }
        return buildNormalized(LabelledSettings.reapply(flags, spec.build()));
    }

    /** Warns about an explicit {@code --init=false}, which a spec cannot tell from the default. */
    public static void warnOfInit(Invocation invocation) {
        if (invocation.flags().has("--init") && !invocation.flags().isSet("--init")) {
            invocation.warn(List.of("--init=false does not override an engine that runs with --init"));
        }
    }

    /** Returns the warnings about {@code update}'s removals. */
    public static RemovalWarnings removalWarnings(Invocation invocation, ServiceSpec current) {
        RemovalWarnings warnings = new RemovalWarnings();
        ServiceSpec named = KnownNetworks.forUpdate(current, invocation).withNames(current, invocation.flags());
        SpecTable.LISTS.forEach(list -> list.checkRemovals(invocation.flags(), named, warnings));
        return warnings;
    }
}

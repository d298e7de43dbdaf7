package dev.mure.docker;

import static dev.mure.docker.GoType.BOOLEAN;
import static dev.mure.docker.GoType.BYTES;
import static dev.mure.docker.GoType.ENUM;
import static dev.mure.docker.GoType.LABELS;
import static dev.mure.docker.GoType.NUMBER;
import static dev.mure.docker.GoType.RATIO;
import static dev.mure.docker.GoType.STRING;
import static dev.mure.docker.GoType.STRING_LIST;
import static dev.mure.docker.GoType.UNSIGNED;
import static dev.mure.docker.GoType.always;
import static dev.mure.docker.GoType.enumWithDefault;
import static dev.mure.docker.GoType.listOf;
import static dev.mure.docker.GoType.nullable;
import static dev.mure.docker.GoType.numberWithDefault;
import static dev.mure.docker.GoType.omitEmpty;
import static dev.mure.docker.GoType.pointer;
import static dev.mure.docker.GoType.struct;

/**
 * Defines the fields of a service spec that Swarm stores and returns, including those that have no effect in Mure.
 * Nothing else from a request is stored, because some client libraries put the registry credentials in the same body.
 */
final class ServiceTypes {

    static final GoType PRIVILEGES = struct(
            nullable("CredentialSpec",
                    struct(always("Config", STRING), always("File", STRING), always("Registry", STRING))),
            nullable("SELinuxContext",
                    struct(always("Disable", BOOLEAN), always("User", STRING), always("Role", STRING),
                            always("Type", STRING), always("Level", STRING))),
            pointer("Seccomp", struct(enumWithDefault("Mode", "default"), omitEmpty("Profile", BYTES))),
            pointer("AppArmor", struct(enumWithDefault("Mode", "default"))),
            always("NoNewPrivileges", BOOLEAN));

    private static final GoType DRIVER = struct(omitEmpty("Name", STRING), omitEmpty("Options", LABELS));

    private static final GoType MOUNT = struct(
            enumWithDefault("Type", "volume"), omitEmpty("Source", STRING), omitEmpty("Target", STRING),
            omitEmpty("ReadOnly", BOOLEAN),
            pointer("BindOptions", struct(omitEmpty("Propagation", ENUM), omitEmpty("NonRecursive", BOOLEAN),
                    omitEmpty("CreateMountpoint", BOOLEAN), omitEmpty("ReadOnlyNonRecursive", BOOLEAN),
                    omitEmpty("ReadOnlyForceRecursive", BOOLEAN))),
            pointer("VolumeOptions",
                    struct(omitEmpty("NoCopy", BOOLEAN), omitEmpty("Labels", LABELS), omitEmpty("Subpath", STRING),
                            pointer("DriverConfig", DRIVER))),
            pointer("TmpfsOptions",
                    struct(omitEmpty("SizeBytes", NUMBER), omitEmpty("Mode", UNSIGNED),
                            omitEmpty("Options", listOf(STRING_LIST)))));

    private static final GoType HEALTHCHECK = struct(
            omitEmpty("Test", STRING_LIST), omitEmpty("Interval", NUMBER), omitEmpty("Timeout", NUMBER),
            omitEmpty("StartPeriod", NUMBER),
            omitEmpty("StartInterval", NUMBER), omitEmpty("Retries", NUMBER));

    private static final GoType FILE =
            struct(always("Name", STRING), always("UID", STRING), always("GID", STRING),
                    numberWithDefault("Mode", 0444));

    private static final GoType CONTAINER = struct(
            omitEmpty("Image", STRING), omitEmpty("Labels", LABELS), omitEmpty("Command", STRING_LIST),
            omitEmpty("Args", STRING_LIST),
            omitEmpty("Hostname", STRING), omitEmpty("Env", STRING_LIST), omitEmpty("Dir", STRING),
            omitEmpty("User", STRING),
            omitEmpty("Groups", STRING_LIST), pointer("Privileges", PRIVILEGES), pointer("Init", BOOLEAN),
            omitEmpty("StopSignal", STRING), omitEmpty("TTY", BOOLEAN), omitEmpty("OpenStdin", BOOLEAN),
            omitEmpty("ReadOnly", BOOLEAN),
            omitEmpty("Mounts", listOf(MOUNT)), pointer("StopGracePeriod", NUMBER), pointer("Healthcheck", HEALTHCHECK),
            omitEmpty("Hosts", STRING_LIST),
            pointer("DNSConfig",
                    struct(omitEmpty("Nameservers", listOf(GoType.IP)), omitEmpty("Search", STRING_LIST),
                            omitEmpty("Options", STRING_LIST))),
            omitEmpty("Secrets",
                    listOf(struct(nullable("File", FILE), always("SecretID", STRING), always("SecretName", STRING)))),
            omitEmpty("Configs", listOf(struct(pointer("File", FILE), pointer("Runtime", struct()),
                    always("ConfigID", STRING), always("ConfigName", STRING)))),
            enumWithDefault("Isolation", "default"), omitEmpty("Sysctls", LABELS),
            omitEmpty("CapabilityAdd", STRING_LIST),
            omitEmpty("CapabilityDrop", STRING_LIST),
            omitEmpty("Ulimits",
                    listOf(struct(always("Name", STRING), always("Hard", NUMBER), always("Soft", NUMBER)))),
            omitEmpty("OomScoreAdj", NUMBER));

    private static final GoType GENERIC_RESOURCE = struct(
            pointer("NamedResourceSpec", struct(omitEmpty("Kind", STRING), omitEmpty("Value", STRING))),
            pointer("DiscreteResourceSpec", struct(omitEmpty("Kind", STRING), omitEmpty("Value", NUMBER))));

    private static final GoType RESOURCES = struct(
            pointer("Limits",
                    struct(omitEmpty("NanoCPUs", NUMBER), omitEmpty("MemoryBytes", NUMBER), omitEmpty("Pids", NUMBER))),
            pointer("Reservations", struct(omitEmpty("NanoCPUs", NUMBER), omitEmpty("MemoryBytes", NUMBER),
                    omitEmpty("GenericResources", listOf(GENERIC_RESOURCE)))),
            pointer("SwapBytes", NUMBER), pointer("MemorySwappiness", NUMBER));

    private static final GoType PLACEMENT = struct(
            omitEmpty("Constraints", STRING_LIST),
            omitEmpty("Preferences", listOf(struct(nullable("Spread", struct(always("SpreadDescriptor", STRING)))))),
            omitEmpty("MaxReplicas", UNSIGNED),
            omitEmpty("Platforms", listOf(struct(omitEmpty("Architecture", STRING), omitEmpty("OS", STRING)))));

    static final GoType NETWORKS =
            listOf(struct(omitEmpty("Target", STRING), omitEmpty("Aliases", STRING_LIST),
                    omitEmpty("DriverOpts", LABELS)));

    private static final GoType TASK = struct(
            pointer("ContainerSpec", CONTAINER), pointer("Resources", RESOURCES),
            pointer("RestartPolicy", struct(enumWithDefault("Condition", "any"), pointer("Delay", NUMBER),
                    always("MaxAttempts", UNSIGNED), pointer("Window", NUMBER))),
            pointer("Placement", PLACEMENT), omitEmpty("Networks", NETWORKS), pointer("LogDriver", DRIVER),
            always("ForceUpdate", UNSIGNED), enumWithDefault("Runtime", "container"));

    private static final GoType MODE = struct(
            pointer("Replicated", struct(pointer("Replicas", UNSIGNED))), pointer("Global", struct()),
            pointer("ReplicatedJob", struct(pointer("MaxConcurrent", UNSIGNED), pointer("TotalCompletions", UNSIGNED))),
            pointer("GlobalJob", struct()));

    private static final GoType UPDATE = struct(
            always("Parallelism", UNSIGNED), omitEmpty("Delay", NUMBER), enumWithDefault("FailureAction", "pause"),
            omitEmpty("Monitor", NUMBER),
            always("MaxFailureRatio", RATIO), enumWithDefault("Order", "stop-first"));

    private static final GoType PORT = struct(
            omitEmpty("Name", STRING), enumWithDefault("Protocol", "tcp"), omitEmpty("TargetPort", UNSIGNED),
            omitEmpty("PublishedPort", UNSIGNED), enumWithDefault("PublishMode", "ingress"));

    static final GoType SPEC = struct(
            omitEmpty("Name", STRING), always("Labels", LABELS), always("TaskTemplate", TASK), always("Mode", MODE),
            pointer("UpdateConfig", UPDATE), pointer("RollbackConfig", UPDATE),
            pointer("EndpointSpec", struct(enumWithDefault("Mode", "vip"), omitEmpty("Ports", listOf(PORT)))));

    private ServiceTypes() {}
}

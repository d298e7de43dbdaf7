package dev.mure.docker;

import static dev.mure.docker.GoType.BYTES;
import static dev.mure.docker.GoType.FLAG;
import static dev.mure.docker.GoType.LABELS;
import static dev.mure.docker.GoType.NUMBER;
import static dev.mure.docker.GoType.RATIO;
import static dev.mure.docker.GoType.TEXT;
import static dev.mure.docker.GoType.TEXTS;
import static dev.mure.docker.GoType.UNSIGNED;
import static dev.mure.docker.GoType.WORD;
import static dev.mure.docker.GoType.always;
import static dev.mure.docker.GoType.listOf;
import static dev.mure.docker.GoType.nullable;
import static dev.mure.docker.GoType.number;
import static dev.mure.docker.GoType.pointer;
import static dev.mure.docker.GoType.struct;
import static dev.mure.docker.GoType.value;
import static dev.mure.docker.GoType.word;

/**
 * Defines the fields of a service spec that Swarm stores and returns, including those that have no effect in Mure.
 * Nothing else from a request is stored, because some client libraries put the registry credentials in the same body.
 */
final class ServiceTypes {

    private static final GoType PRIVILEGES = struct(
            nullable("CredentialSpec", struct(always("Config", TEXT), always("File", TEXT), always("Registry", TEXT))),
            nullable("SELinuxContext", struct(always("Disable", FLAG), always("User", TEXT), always("Role", TEXT),
                    always("Type", TEXT), always("Level", TEXT))),
            pointer("Seccomp", struct(word("Mode", "default"), value("Profile", BYTES))),
            pointer("AppArmor", struct(word("Mode", "default"))),
            always("NoNewPrivileges", FLAG));

    private static final GoType DRIVER = struct(value("Name", TEXT), value("Options", LABELS));

    private static final GoType MOUNT = struct(
            word("Type", "volume"), value("Source", TEXT), value("Target", TEXT), value("ReadOnly", FLAG),
            pointer("BindOptions", struct(value("Propagation", WORD), value("NonRecursive", FLAG),
                    value("CreateMountpoint", FLAG), value("ReadOnlyNonRecursive", FLAG),
                    value("ReadOnlyForceRecursive", FLAG))),
            pointer("VolumeOptions", struct(value("NoCopy", FLAG), value("Labels", LABELS), value("Subpath", TEXT),
                    pointer("DriverConfig", DRIVER))),
            pointer("TmpfsOptions",
                    struct(value("SizeBytes", NUMBER), value("Mode", UNSIGNED), value("Options", listOf(TEXTS)))));

    private static final GoType HEALTHCHECK = struct(
            value("Test", TEXTS), value("Interval", NUMBER), value("Timeout", NUMBER), value("StartPeriod", NUMBER),
            value("StartInterval", NUMBER), value("Retries", NUMBER));

    private static final GoType FILE =
            struct(always("Name", TEXT), always("UID", TEXT), always("GID", TEXT), number("Mode", 0444));

    private static final GoType CONTAINER = struct(
            value("Image", TEXT), value("Labels", LABELS), value("Command", TEXTS), value("Args", TEXTS),
            value("Hostname", TEXT), value("Env", TEXTS), value("Dir", TEXT), value("User", TEXT),
            value("Groups", TEXTS), pointer("Privileges", PRIVILEGES), pointer("Init", FLAG),
            value("StopSignal", TEXT), value("TTY", FLAG), value("OpenStdin", FLAG), value("ReadOnly", FLAG),
            value("Mounts", listOf(MOUNT)), pointer("StopGracePeriod", NUMBER), pointer("Healthcheck", HEALTHCHECK),
            value("Hosts", TEXTS),
            pointer("DNSConfig", struct(value("Nameservers", TEXTS), value("Search", TEXTS), value("Options", TEXTS))),
            value("Secrets",
                    listOf(struct(nullable("File", FILE), always("SecretID", TEXT), always("SecretName", TEXT)))),
            value("Configs", listOf(struct(pointer("File", FILE), pointer("Runtime", struct()),
                    always("ConfigID", TEXT), always("ConfigName", TEXT)))),
            word("Isolation", "default"), value("Sysctls", LABELS), value("CapabilityAdd", TEXTS),
            value("CapabilityDrop", TEXTS),
            value("Ulimits", listOf(struct(always("Name", TEXT), always("Hard", NUMBER), always("Soft", NUMBER)))),
            value("OomScoreAdj", NUMBER));

    private static final GoType GENERIC_RESOURCE = struct(
            pointer("NamedResourceSpec", struct(value("Kind", TEXT), value("Value", TEXT))),
            pointer("DiscreteResourceSpec", struct(value("Kind", TEXT), value("Value", NUMBER))));

    private static final GoType RESOURCES = struct(
            pointer("Limits", struct(value("NanoCPUs", NUMBER), value("MemoryBytes", NUMBER), value("Pids", NUMBER))),
            pointer("Reservations", struct(value("NanoCPUs", NUMBER), value("MemoryBytes", NUMBER),
                    value("GenericResources", listOf(GENERIC_RESOURCE)))),
            pointer("SwapBytes", NUMBER), pointer("MemorySwappiness", NUMBER));

    private static final GoType PLACEMENT = struct(
            value("Constraints", TEXTS),
            value("Preferences", listOf(struct(nullable("Spread", struct(always("SpreadDescriptor", TEXT)))))),
            value("MaxReplicas", UNSIGNED),
            value("Platforms", listOf(struct(value("Architecture", TEXT), value("OS", TEXT)))));

    static final GoType NETWORKS =
            listOf(struct(value("Target", TEXT), value("Aliases", TEXTS), value("DriverOpts", LABELS)));

    private static final GoType TASK = struct(
            pointer("ContainerSpec", CONTAINER), pointer("Resources", RESOURCES),
            pointer("RestartPolicy", struct(word("Condition", "any"), pointer("Delay", NUMBER),
                    always("MaxAttempts", UNSIGNED), pointer("Window", NUMBER))),
            pointer("Placement", PLACEMENT), value("Networks", NETWORKS), pointer("LogDriver", DRIVER),
            always("ForceUpdate", UNSIGNED), word("Runtime", "container"));

    private static final GoType MODE = struct(
            pointer("Replicated", struct(pointer("Replicas", UNSIGNED))), pointer("Global", struct()),
            pointer("ReplicatedJob", struct(pointer("MaxConcurrent", UNSIGNED), pointer("TotalCompletions", UNSIGNED))),
            pointer("GlobalJob", struct()));

    private static final GoType UPDATE = struct(
            number("Parallelism", 1), value("Delay", NUMBER), word("FailureAction", "pause"), value("Monitor", NUMBER),
            always("MaxFailureRatio", RATIO), word("Order", "stop-first"));

    private static final GoType PORT = struct(
            value("Name", TEXT), word("Protocol", "tcp"), value("TargetPort", UNSIGNED),
            value("PublishedPort", UNSIGNED), word("PublishMode", "ingress"));

    static final GoType SPEC = struct(
            value("Name", TEXT), always("Labels", LABELS), always("TaskTemplate", TASK), always("Mode", MODE),
            pointer("UpdateConfig", UPDATE), pointer("RollbackConfig", UPDATE),
            pointer("EndpointSpec", struct(word("Mode", "vip"), value("Ports", listOf(PORT)))));

    private ServiceTypes() {}
}

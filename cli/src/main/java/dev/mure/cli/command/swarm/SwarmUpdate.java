package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.features.ProtoTime;
import dev.mure.features.SavedLogLimits;
import dev.mure.v1.DomainSettingsUpdate;
import dev.mure.v1.GetUnlockKeyRequest;
import dev.mure.v1.GetUnlockKeyResponse;
import dev.mure.v1.LogLimits;
import dev.mure.v1.RotateDataKeyRequest;
import dev.mure.v1.RotateDataKeyResponse;
import dev.mure.v1.SetAutolockRequest;
import dev.mure.v1.SetAutolockResponse;
import dev.mure.v1.SetTaskHistoryLimitRequest;
import dev.mure.v1.SetTaskHistoryLimitResponse;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm update}, with Docker's output. */
final class SwarmUpdate implements Command {

    private static final String HISTORY_LIMIT_FLAG = "--task-history-limit";
    private static final int MAX_HISTORY_LIMIT = 1_000;
    private static final String HOST_ACCESS_FLAG = "--host-access";
    private static final String PRUNE_IMAGES_FLAG = "--prune-images-after";
    private static final String LOG_RETENTION_FLAG = "--log-retention";
    private static final String LOG_SIZE_FLAG = "--log-size";
    private static final String NODE_GRACE_FLAG = "--node-grace";
    private static final String STATE_QUOTA_FLAG = "--state-quota";

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs
                .command("[OPTIONS]", "Update the swarm's settings.")
                .flag("--autolock",
                        "Whether managers must be unlocked after each start: --autolock=true or --autolock=false.")
                .value("--cert-expiry", "DURATION",
                        "Validity period of new node certificates, 1h to 2160h (default 2160h).")
                .flag(HOST_ACCESS_FLAG,
                        "Let services use devices, privileged mode and other access to their nodes; disable it with"
                                + " --host-access=false. Changes no running service.")
                .value(LOG_RETENTION_FLAG, "DURATION",
                        "How long nodes keep the logs of tasks that have ended; 0 keeps none (default 168h).")
                .value(LOG_SIZE_FLAG, "BYTES", "Disk space for those logs on each node (default 1GiB).")
                .value(NODE_GRACE_FLAG, "DURATION",
                        "How long a silent node keeps its running tasks, 5s to 24h (default 5s).")
                .value(PRUNE_IMAGES_FLAG, "DURATION",
                        "Remove pushed images that were neither needed nor pushed for this long, at least 1h; or"
                                + " never (default). The cluster may hold the only copy.")
                .flag("--rotate-data-key", "Encrypt the managers' data with a new key from now on.")
                .value(STATE_QUOTA_FLAG, "BYTES",
                        "Size of the managers' state from which new services, secrets and configs are refused, 1MiB"
                                + " to 1TiB (default: a quarter of the first manager's heap).")
                .value(HISTORY_LIMIT_FLAG, "N",
                        "Number of tasks retained per slot, 0 to 1000 (default 5). With 0, no logs are saved either.");
        return DomainSettingsFlags.declare(AddressPoolFlags.declare(specs)).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        Optional<DomainSettingsUpdate> domainSettings = DomainSettingsFlags.parse(flags, invocation.in());
        Optional<LogLimits> logLimits = logLimits(flags);
        boolean updatesSwarm = flags.has(HOST_ACCESS_FLAG) || flags.has(PRUNE_IMAGES_FLAG)
                || flags.has(NODE_GRACE_FLAG) || flags.has(STATE_QUOTA_FLAG) || domainSettings.isPresent()
                || logLimits.isPresent()
                || AddressPoolFlags.parse(flags).isPresent();
        if (!flags.has("--autolock") && !flags.has("--cert-expiry") && !flags.isSet("--rotate-data-key")
                && !flags.has(HISTORY_LIMIT_FLAG) && !updatesSwarm) {
            throw new CliUsageException("nothing to change: give --autolock, --cert-expiry, " + HOST_ACCESS_FLAG
                    + ", " + LOG_RETENTION_FLAG + ", " + LOG_SIZE_FLAG + ", " + NODE_GRACE_FLAG + ", "
                    + PRUNE_IMAGES_FLAG
                    + ", --rotate-data-key, " + STATE_QUOTA_FLAG + ", " + HISTORY_LIMIT_FLAG
                    + ", " + AddressPoolFlags.POOL + ", --trusted-proxy, --proxy-protocol or an --acme-… flag");
        }
        OptionalInt history =
                flags.has(HISTORY_LIMIT_FLAG)
                        ? OptionalInt.of(flags.count(HISTORY_LIMIT_FLAG, MAX_HISTORY_LIMIT))
                        : OptionalInt.empty();
        UpdateSwarmResponse updated = updatesSwarm
                ? updateSwarm(invocation, domainSettings, logLimits)
                : UpdateSwarmResponse.getDefaultInstance();
        invocation.warn(updated.getWarningsList());
        if (flags.has("--cert-expiry")) {
            CertificateLifetime.set(invocation);
        }
        if (history.isPresent()) {
            invocation.client().call(SetTaskHistoryLimitRequest.newBuilder()
                    .setRequest(invocation.newRequestId(0)).setLimit(history.getAsInt()).build(),
                    SetTaskHistoryLimitResponse.getDefaultInstance());
        }
        boolean showUnlockKey = false;
        if (flags.has("--autolock")) {
            boolean enabled = flags.isSet("--autolock");
            showUnlockKey = invocation.client().call(SetAutolockRequest.newBuilder()
                    .setRequest(invocation.newRequestId(0)).setEnabled(enabled).build(),
                    SetAutolockResponse.getDefaultInstance()).getChanged() && enabled;
        }
        if (flags.isSet("--rotate-data-key")) {
            invocation.client().call(
                    RotateDataKeyRequest.newBuilder().setRequest(invocation.newRequestId(0)).build(),
                    RotateDataKeyResponse.getDefaultInstance());
        }
        invocation.out().append("Swarm updated.\n");
        updated.getAddressLimitsList().forEach(line -> invocation.out().append(line).append('\n'));
        if (showUnlockKey) {
            invocation.out().append(UnlockText.of(
                    invocation.client()
                            .call(GetUnlockKeyRequest.getDefaultInstance(), GetUnlockKeyResponse.getDefaultInstance())
                            .getUnlockKey()));
        }
        return ExitCode.OK;
    }

    private static UpdateSwarmResponse updateSwarm(Invocation invocation, Optional<DomainSettingsUpdate> domainSettings,
            Optional<LogLimits> logLimits) {
        UpdateSwarmRequest.Builder request = UpdateSwarmRequest.newBuilder().setRequest(invocation.newRequestId(0));
        if (invocation.flags().has(HOST_ACCESS_FLAG)) {
            request.getSwarmUpdateBuilder().setHostAccess(invocation.flags().isSet(HOST_ACCESS_FLAG));
        }
        if (invocation.flags().has(PRUNE_IMAGES_FLAG)) {
            request.getSwarmUpdateBuilder().setPruneImagesAfter(ProtoTime.toProto(pruningDelay(invocation.flags())));
        }
        if (invocation.flags().has(NODE_GRACE_FLAG)) {
            request.getSwarmUpdateBuilder()
                    .setNodeGrace(ProtoTime.toProto(invocation.flags().duration(NODE_GRACE_FLAG)));
        }
        if (invocation.flags().has(STATE_QUOTA_FLAG)) {
            request.getSwarmUpdateBuilder().setStateQuotaBytes(invocation.flags().bytes(STATE_QUOTA_FLAG));
        }
        logLimits.ifPresent(request.getSwarmUpdateBuilder()::setLogLimits);
        domainSettings.ifPresent(request.getSwarmUpdateBuilder()::setDomainSettings);
        AddressPoolFlags.parse(invocation.flags()).ifPresent(request.getSwarmUpdateBuilder()::setAddressPool);
        return invocation.client().call(request.build(), UpdateSwarmResponse.getDefaultInstance());
    }

    /** Returns zero for {@code never}. The user cannot type zero, which reads like "at once". */
    private static Duration pruningDelay(Flags flags) {
        String text = String.valueOf(flags.value(PRUNE_IMAGES_FLAG));
        if (text.equals("never")) {
            return Duration.ZERO;
        }
        Duration delay = flags.duration(PRUNE_IMAGES_FLAG);
        if (delay.toHours() < 1) {
            throw Flags.invalid(PRUNE_IMAGES_FLAG, text, "at least 1h, or never");
        }
        return delay;
    }

    private static Optional<LogLimits> logLimits(Flags flags) {
        LogLimits.Builder limits = LogLimits.newBuilder();
        if (flags.has(LOG_RETENTION_FLAG)) {
            Duration age = flags.duration(LOG_RETENTION_FLAG);
            if (age.isNegative() || age.compareTo(SavedLogLimits.MAX_AGE) > 0) {
                throw Flags.invalid(LOG_RETENTION_FLAG, String.valueOf(flags.value(LOG_RETENTION_FLAG)),
                        "0 to " + SavedLogLimits.MAX_AGE.toHours() + "h");
            }
            limits.setMaxAge(ProtoTime.toProto(age));
        }
        if (flags.has(LOG_SIZE_FLAG)) {
            limits.setMaxBytes(flags.bytes(LOG_SIZE_FLAG));
        }
        return limits.hasMaxAge() || limits.hasMaxBytes() ? Optional.of(limits.build()) : Optional.empty();
    }
}

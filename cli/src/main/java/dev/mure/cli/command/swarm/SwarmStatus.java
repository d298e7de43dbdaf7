package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.docker.text.ByteSize;
import dev.mure.features.ProtoTime;
import dev.mure.features.SavedLogLimits;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm status}: prints a summary of the cluster, then a table of the managers. */
final class SwarmStatus implements Command {

    private static final int MAX_DIVERGED_NAMES = 6;

    @Override
    public CommandSpec spec() {
        return FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS]", "Show the status of the managers.", "",
                "Reported by the leader or, if there is none, by the contacted manager from its local view."),
                "Print only manager names.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        GetSwarmStatusResponse status = invocation.client().call(GetSwarmStatusRequest.getDefaultInstance(),
                GetSwarmStatusResponse.getDefaultInstance());
        Instant now = invocation.environment().time().now();
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            for (ManagerStatus manager : status.getManagersList()) {
                invocation.out().append(name(manager)).append('\n');
            }
            return ExitCode.OK;
        }
        if (flags.value("--format") == null) {
            invocation.out().append(summary(status, now));
        }
        return FormatFlags.print(listing(status, now, Listing.isTable(flags.value("--format"))), invocation);
    }

    private static String summary(GetSwarmStatusResponse status, Instant now) {
        StringBuilder text = new StringBuilder();
        text.append("Cluster: ").append(status.getClusterId()).append('\n');
        text.append("Leader:  ").append(leader(status, now)).append('\n');
        text.append("Quorum:  ").append(quorum(status)).append('\n');
        if (status.getDivergedCount() > 0) {
            text.append("History: ").append(lostHistory(status)).append('\n');
        }
        if (status.hasCertificateLifetime()) {
            text.append("Expiry:  ").append(GoDuration.format(ProtoTime.toDuration(status.getCertificateLifetime())))
                    .append(" for node certificates\n");
        }
        if (status.getFeatureLevel() > 0) {
            text.append("Level:   ").append(level(status)).append('\n');
        }
        if (status.getStateQuotaBytes() > 0) {
            text.append("State:   ").append(ByteSize.format(status.getStateSizeBytes())).append(", with a quota of ")
                    .append(ByteSize.format(status.getStateQuotaBytes())).append('\n');
        }
        if (status.getHostAccess()) {
            text.append("Access:  services may have host access\n");
        }
        if (status.hasPruneImagesAfter()) {
            text.append("Images:  pruned when unused for ")
                    .append(GoDuration.format(ProtoTime.toDuration(status.getPruneImagesAfter()))).append('\n');
        }
        if (status.hasNodeGrace()) {
            text.append("Grace:   silent nodes keep their tasks for ")
                    .append(GoDuration.format(ProtoTime.toDuration(status.getNodeGrace()))).append('\n');
        }
        if (status.hasLogLimits()) {
            SavedLogLimits limits = SavedLogLimits.of(status.getLogLimits());
            text.append("Logs:    ").append(limits.isOff()
                    ? "not saved"
                    : "saved for " + GoDuration.format(limits.maxAge()) + ", within "
                            + ByteSize.format(limits.maxBytes()) + " per node")
                    .append('\n');
        }
        if (status.getRoot().getReplacing()) {
            text.append("Root:    ").append(RootRotationText.summary(status.getRoot())).append('\n');
        }
        text.append('\n');
        return text.toString();
    }

    private static String leader(GetSwarmStatusResponse status, Instant now) {
        String term = ", term " + Long.toUnsignedString(status.getTerm());
        for (ManagerStatus manager : status.getManagersList()) {
            if (manager.getLeader()) {
                return name(manager) + (status.hasLeaderSince()
                        ? " for " + HumanDuration.print(DockerText.since(status.getLeaderSince(), now))
                                .toLowerCase(Locale.ROOT)
                        : "") + term;
            }
        }
        return "none known"
                + (status.hasNoLeaderSince() ? " since " + DockerText.of(status.getNoLeaderSince()) : "") + term;
    }

    private static String quorum(GetSwarmStatusResponse status) {
        int voters = 0;
        for (ManagerStatus manager : status.getManagersList()) {
            voters += manager.getVoter() ? 1 : 0;
        }
        int margin = status.getOnline() - status.getNeeded();
        String verdict = margin < 0
                ? "lost: " + -margin + " more must be online"
                : margin == 0 ? "no more may fail" : margin + " more may fail";
        return status.getOnline() + " of " + voters + " managers online, " + status.getNeeded() + " needed: " + verdict;
    }

    private static String lostHistory(GetSwarmStatusResponse status) {
        Set<String> names = new LinkedHashSet<>();
        boolean recoverable = false;
        for (DivergedNode node : status.getDivergedList()) {
            names.add(node.getNodeName());
            recoverable |= !node.getRaftPeerId().isEmpty();
        }
        String nodes = names.size() > MAX_DIVERGED_NAMES ? names.size() + " nodes" : String.join(", ", names);
        return "lost: " + nodes + (names.size() == 1 ? " has" : " have") + " changes that the cluster lacks\n         "
                + (recoverable ? "recover them from the newest manager, or " : "")
                + "accept the loss with 'mure swarm accept-loss'; see 'mure explain'";
    }

    /** Describes the cluster's feature level, and whether it could be raised. */
    private static String level(GetSwarmStatusResponse status) {
        int newest = status.getFeatureLevel();
        for (ManagerStatus manager : status.getManagersList()) {
            newest = Math.max(newest, manager.getFeatureLevel());
        }
        if (newest == status.getFeatureLevel()) {
            return String.valueOf(newest);
        }
        List<String> older = new ArrayList<>();
        for (ManagerStatus manager : status.getManagersList()) {
            if (manager.getFeatureLevel() < newest) {
                older.add(name(manager));
            }
        }
        return status.getFeatureLevel() + ", " + newest + (older.isEmpty()
                ? " as soon as a new feature is used"
                : " is possible when " + String.join(", ", older) + (older.size() == 1 ? " has" : " have")
                        + " a newer version");
    }

    private static Listing listing(GetSwarmStatusResponse status, Instant now, boolean table) {
        Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME"), new Listing.Column("Role", "ROLE"),
                new Listing.Column("Reachability", "REACHABILITY"), new Listing.Column("Lag", "LAG"),
                new Listing.Column("Address", "ADDRESS"), new Listing.Column("MureVersion", "VERSION"),
                new Listing.Column("RaftAddress", "RAFT ADDRESS", false),
                new Listing.Column("ID", "ID", false), new Listing.Column("PeerID", "PEER ID", false),
                new Listing.Column("Self", "SELF", false)));
        for (ManagerStatus manager : status.getManagersList()) {
            listing.add(name(manager) + (table && manager.getSelf() ? " *" : ""), role(manager),
                    manager.getReachable() ? "Reachable" : unreachable(manager, now),
                    manager.hasLag() ? Long.toUnsignedString(manager.getLag()) : "", manager.getGrpcAddress(),
                    manager.getMureVersion(),
                    manager.getRaftAddress(), manager.getNodeId(), manager.getRaftPeerId(),
                    manager.getSelf());
        }
        return listing;
    }

    private static String name(ManagerStatus manager) {
        return manager.getNodeName().isEmpty() ? manager.getRaftPeerId() : manager.getNodeName();
    }

    private static String role(ManagerStatus manager) {
        if (manager.getLeader()) {
            return "Leader";
        }
        return manager.getVoter() ? "Manager" : "Joining";
    }

    private static String unreachable(ManagerStatus manager, Instant now) {
        if (manager.getDiverged()) {
            return "Diverged";
        }
        String state = manager.getStalled() ? "Stalled" : "Unreachable";
        return manager.hasSilentSince()
                ? state + " since " + HumanDuration.ago(DockerText.since(manager.getSilentSince(), now))
                : state;
    }
}

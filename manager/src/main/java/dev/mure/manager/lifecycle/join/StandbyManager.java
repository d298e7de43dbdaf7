package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.ReadyNotifier;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.node.DataDirectory;
import dev.mure.node.ManagerUnit;
import dev.mure.node.StandbyFile;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.enrolment.CredentialRenewal;
import dev.mure.trust.grpc.ConfirmationCall;
import dev.mure.trust.grpc.DesiredCredentialsCall;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.trust.grpc.ReissueCall;
import dev.mure.trust.grpc.RenewalCall;
import dev.mure.v1.GetStandingResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A manager process on a worker's data directory, which waits until the node is promoted. It polls the cluster and
 * meanwhile renews the node's certificate, together with the agent on the same directory if there is one. The
 * manager of a {@link ManagerUnit} leaves both to that agent, and exits.
 */
public final class StandbyManager {

    private static final Logger log = LoggerFactory.getLogger(StandbyManager.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration PROMOTED_POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);

    private final ManagerOptions options;
    private final DataDirectory directory;
    private final String nodeId;
    private final StandbyFile file;
    private final RandomGenerator random;
    private List<String> managers;

    public StandbyManager(ManagerOptions options, DataDirectory directory, String nodeId, RandomGenerator random)
            throws IOException {
        this.options = options;
        this.directory = directory;
        this.nodeId = nodeId;
        this.file = new StandbyFile(directory);
        this.random = random;
        this.managers = merge(file.read().managers(), options.join());
    }

    /**
     * True if the process has to stand by: the node was demoted, or it is a worker and the process was started with
     * {@code --standby}.
     */
    public boolean isRequired() throws IOException {
        return file.read().demoted() || (options.standby() && ManagerCertificate.find(directory).isEmpty());
    }

    /** Returns the currently known managers, as HOST:PORT. */
    public List<String> managers() {
        return managers;
    }

    /**
     * Waits until the node is promoted.
     *
     * @return the manager credentials; empty if the process should exit, because the agent starts it on promotion
     * @throws StartupException if the node was removed or has left
     */
    public Optional<Credentials> awaitPromotion() throws StartupException, IOException, InterruptedException {
        if (managers.isEmpty()) {
            throw new StartupException("--standby needs a manager to contact: add --join HOST:PORT");
        }
        NodeTls tls = new NodeTls(obtainCredentials());
        try (ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime);
                ManagerChannels anonymousChannels =
                        new ManagerChannels(GrpcTls.anonymousClient(tls), System::nanoTime)) {
            CredentialRenewal renewal = new CredentialRenewal(directory, tls,
                    request -> RenewalCall.send(channels.to(managers.get(random.nextInt(managers.size()))), request),
                    request -> ReissueCall.send(anonymousChannels.to(managers.get(random.nextInt(managers.size()))),
                            nodeId,
                            request),
                    root -> ConfirmationCall.send(channels.to(managers.get(random.nextInt(managers.size()))), root),
                    random);
            Thread renewalThread = renewal.start();
            try {
                return awaitPromotion(tls, channels, renewal);
            } finally {
                renewalThread.interrupt();
                renewalThread.join();
            }
        }
    }

    private Optional<Credentials> awaitPromotion(NodeTls tls, ManagerChannels channels, CredentialRenewal renewal)
            throws StartupException, IOException, InterruptedException {
        for (boolean announced = false;;) {
            Optional<GetStandingResponse> response = queryMembership(channels, managers);
            boolean promoted = false;
            if (response.isPresent()) {
                if (response.get().getDesired().getLeaving()) {
                    throw new StartupException("this node is leaving the swarm");
                }
                updateManagers(response.get().getManagerAddressesList());
                var desired = DesiredCredentialsCall.parse(response.get().getDesired());
                desired.ifPresent(renewal::setDesired);
                promoted = desired.filter(credentials -> credentials.role() == NodeRole.MANAGER).isPresent();
                if (promoted && desired.orElseThrow().isSatisfiedBy(tls.credentials())) {
                    log.info("Node promoted to manager");
                    return Optional.of(tls.credentials());
                }
            }
            if (!promoted && !announced) {
                announced = true;
                ReadyNotifier.notifyReady();
                log.info("This node is a worker: standing by until 'mure node promote {}'", nodeId);
            }
            if (!promoted && isStartedByAgent()) {
                log.info("Exiting to save memory: the agent starts this service when the node is promoted");
                return Optional.empty();
            }
            Thread.sleep(promoted ? PROMOTED_POLL_INTERVAL : POLL_INTERVAL);
        }
    }

    /** False on a node without a running agent, where only this process can detect a promotion. */
    private boolean isStartedByAgent() {
        return ManagerUnit.from(System.getenv()).isPresent()
                && Files.exists(directory.resolve(DataDirectory.AGENT_SOCKET));
    }

    /**
     * Returns the node's desired membership from the first of these managers that can provide it.
     *
     * @throws StartupException if the cluster denies access to the node or does not have it
     */
    public static Optional<GetStandingResponse> queryMembership(ManagerChannels channels, List<String> managers)
            throws StartupException {
        for (String manager : managers) {
            try {
                return Optional.of(DesiredCredentialsCall.send(channels.to(manager)));
            } catch (StatusRuntimeException e) {
                Status.Code code = e.getStatus().getCode();
                if (code == Status.Code.PERMISSION_DENIED || code == Status.Code.NOT_FOUND) {
                    throw new StartupException(manager + " refuses: " + e.getStatus().getDescription());
                }
                log.debug("Failed to get this node's desired role from {}: {}", manager, e.getMessage());
            }
        }
        return Optional.empty();
    }

    private void updateManagers(List<String> reported) {
        if (!reported.isEmpty() && !managers.equals(merge(reported, options.join()))) {
            managers = merge(reported, options.join());
            try {
                file.write(new StandbyFile.Contents(managers, file.read().demoted()));
            } catch (IOException e) {
                log.warn("Failed to save the current manager addresses for the next start: {}", e.toString());
            }
        }
    }

    /**
     * Returns the node's stored credentials. If there are none, obtains them with the join token (a worker's or a
     * manager's); without a token, waits for an agent on the same directory to obtain them.
     */
    private Credentials obtainCredentials() throws StartupException, IOException, InterruptedException {
        CredentialFile credentialFile = new CredentialFile(directory);
        if (credentialFile.read().isEmpty() && options.token().isPresent()) {
            try {
                return new JoinRequest(directory, nodeId, options.name(), Optional.empty(), options.token().get(),
                        managers, options.availability())
                        .join(JOIN_TIMEOUT).credentials();
            } catch (EnrolmentRejectedException e) {
                throw new StartupException(Statuses.message(e));
            }
        }
        boolean announced = false;
        Optional<Credentials> found = credentialFile.read();
        while (found.isEmpty()) {
            if (!announced) {
                log.info("No certificate yet: waiting for an agent to join with data directory {}", directory.path());
                announced = true;
            }
            Thread.sleep(POLL_INTERVAL);
            found = credentialFile.read();
        }
        return found.get();
    }

    private static List<String> merge(List<String> first, List<String> second) {
        Set<String> all = new LinkedHashSet<>(first);
        all.addAll(second);
        return List.copyOf(all);
    }
}

package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.ReadyNotifier;
import dev.mure.node.DataDirectory;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.CredentialRenewal;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.ConfirmationCall;
import dev.mure.trust.grpc.EnrolmentRefusedException;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.trust.grpc.ReissueCall;
import dev.mure.trust.grpc.RenewalCall;
import dev.mure.trust.grpc.DesiredCredentialsCall;
import dev.mure.v1.GetStandingResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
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
 * meanwhile renews the node's certificate, together with the agent on the same directory if there is one.
 */
public final class StandbyManager {

    private static final Logger log = LoggerFactory.getLogger(StandbyManager.class);

    private static final Duration PERIOD = Duration.ofSeconds(1);
    private static final Duration SOON = Duration.ofMillis(100);
    private static final Duration FIND_CLUSTER = Duration.ofSeconds(60);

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
        this.managers = merged(file.read().managers(), options.join());
    }

    /**
     * True if the process has to stand by: the node was demoted, or it is a worker and the process was started with
     * {@code --standby}.
     */
    public boolean isCalledFor() throws IOException {
        return file.read().demoted() || (options.standby() && ManagerCertificate.find(directory).isEmpty());
    }

    /** Returns the currently known managers, as HOST:PORT. */
    public List<String> managers() {
        return managers;
    }

    /**
     * Waits until the node is promoted.
     *
     * @return the manager credentials
     * @throws StartupException if the node was removed or has left
     */
    public Credentials awaitPromotion() throws StartupException, IOException, InterruptedException {
        if (managers.isEmpty()) {
            throw new StartupException("--standby needs a manager to ask: add --join HOST:PORT");
        }
        NodeTls tls = new NodeTls(credentials());
        try (ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime);
                ManagerChannels unshown = new ManagerChannels(GrpcTls.unshown(tls), System::nanoTime)) {
            CredentialRenewal renewal = new CredentialRenewal(directory, tls,
                    request -> RenewalCall.on(channels.to(managers.get(random.nextInt(managers.size()))), request),
                    request -> ReissueCall.on(unshown.to(managers.get(random.nextInt(managers.size()))), nodeId,
                            request),
                    root -> ConfirmationCall.on(channels.to(managers.get(random.nextInt(managers.size()))), root),
                    random);
            Thread renewing = Thread.ofVirtual().name("certificate-renewal").start(() -> run(renewal));
            try {
                return awaitPromotion(tls, channels, renewal);
            } finally {
                renewing.interrupt();
                renewing.join();
            }
        }
    }

    private Credentials awaitPromotion(NodeTls tls, ManagerChannels channels, CredentialRenewal renewal)
            throws StartupException, IOException, InterruptedException {
        for (boolean told = false;;) {
            Optional<GetStandingResponse> answer = ask(channels, managers);
            boolean promoted = false;
            if (answer.isPresent()) {
                if (answer.get().getStanding().getLeaving()) {
                    throw new StartupException("this node leaves the swarm");
                }
                learn(answer.get().getManagerAddressesList());
                var standing = DesiredCredentialsCall.parse(answer.get().getStanding());
                standing.ifPresent(renewal::want);
                promoted = standing.filter(wanted -> wanted.role() == NodeRole.MANAGER).isPresent();
                if (promoted && standing.orElseThrow().fits(tls.credentials())) {
                    log.info("This node was made a manager");
                    return tls.credentials();
                }
            }
            if (!promoted && !told) {
                told = true;
                ReadyNotifier.tell();
                log.info("This node is a worker: standing by until 'mure node promote {}'", nodeId);
            }
            Thread.sleep(promoted ? SOON : PERIOD);
        }
    }

    /**
     * Returns the node's desired membership from the first of these managers that can provide it.
     *
     * @throws StartupException if the cluster denies access to the node or does not have it
     */
    public static Optional<GetStandingResponse> ask(ManagerChannels channels, List<String> managers)
            throws StartupException {
        for (String manager : managers) {
            try {
                return Optional.of(DesiredCredentialsCall.on(channels.to(manager)));
            } catch (StatusRuntimeException e) {
                Status.Code code = e.getStatus().getCode();
                if (code == Status.Code.PERMISSION_DENIED || code == Status.Code.NOT_FOUND) {
                    throw new StartupException(manager + " refuses: " + e.getStatus().getDescription());
                }
                log.debug("{} does not know what this node is to be: {}", manager, e.getMessage());
            }
        }
        return Optional.empty();
    }

    private void learn(List<String> now) {
        if (!now.isEmpty() && !managers.equals(merged(now, options.join()))) {
            managers = merged(now, options.join());
            try {
                file.write(new StandbyFile.Note(managers, file.read().demoted()));
            } catch (IOException e) {
                log.warn("After a restart this node will not know of today's managers: {}", e.toString());
            }
        }
    }

    /**
     * Returns the node's stored credentials. If there are none, obtains them with the join token (a worker's or a
     * manager's); without a token, waits for an agent on the same directory to obtain them.
     */
    private Credentials credentials() throws StartupException, IOException, InterruptedException {
        CredentialFile credentials = new CredentialFile(directory);
        if (credentials.read().isEmpty() && options.token().isPresent()) {
            try {
                return new JoinRequest(directory, nodeId, options.name(), Optional.empty(), options.token().get(),
                        managers)
                        .join(FIND_CLUSTER).credentials();
            } catch (EnrolmentRefusedException e) {
                throw new StartupException(Statuses.line(e));
            }
        }
        boolean told = false;
        Optional<Credentials> found = credentials.read();
        while (found.isEmpty()) {
            if (!told) {
                log.info("No certificate yet: waiting for an agent that joins with the directory {}", directory.path());
                told = true;
            }
            Thread.sleep(PERIOD);
            found = credentials.read();
        }
        return found.get();
    }

    private static List<String> merged(List<String> some, List<String> more) {
        Set<String> all = new LinkedHashSet<>(some);
        all.addAll(more);
        return List.copyOf(all);
    }

    private static void run(CredentialRenewal renewal) {
        try {
            renewal.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

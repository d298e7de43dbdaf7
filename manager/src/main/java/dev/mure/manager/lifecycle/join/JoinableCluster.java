package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.node.Deadline;
import dev.mure.node.SystemdNotify;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.DescribeClusterRequest;
import dev.mure.v1.DescribeClusterResponse;
import dev.mure.v1.GetDataKeysRequest;
import dev.mure.v1.GetDataKeysResponse;
import dev.mure.v1.PeerGrpc;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The client with which a joining manager calls the cluster, given the addresses of some of its managers. */
public final class JoinableCluster {

    private static final Logger log = LoggerFactory.getLogger(JoinableCluster.class);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    private static final Duration WARN_INTERVAL = Duration.ofSeconds(5);

    private final ManagerChannels channels;
    private final List<String> addresses;

    public JoinableCluster(ManagerChannels channels, List<String> addresses) {
        this.channels = channels;
        this.addresses = List.copyOf(addresses);
    }

    /** Requests the cluster's description, retrying until a manager responds or the timeout elapses. */
    public DescribeClusterResponse describe(Duration timeout) throws StartupException, InterruptedException {
        return callWithRetry("querying the cluster", "a manager at " + String.join(" or ", addresses), timeout,
                new CompletableFuture<>(),
                stub -> stub.describeCluster(DescribeClusterRequest.getDefaultInstance()));
    }

    /**
     * Fetches the data keys and has the leader admit this manager, through any of the managers.
     *
     * @param keys this manager's keys, to which the cluster's keys are added
     * @param fatalError completes when this manager's Raft member dies; the member may be the first to learn that it
     *     was removed
     */
    public void admit(AdmitManagerRequest request, DataKeys keys, Duration timeout,
            CompletableFuture<FatalReason> fatalError)
            throws StartupException, InterruptedException {
        GetDataKeysRequest keysRequest = GetDataKeysRequest.newBuilder().setClusterId(request.getClusterId()).build();
        String awaited =
                "admission as a manager, for which the leader must reach " + request.getRole().getRaftAddress();
        callWithRetry("requesting admission", awaited, timeout, fatalError, stub -> {
            storeDataKeys(stub.getDataKeys(keysRequest), keys);
            return stub.admitManager(request.toBuilder().setDataKeyId(keys.ring().newestId()).build());
        });
    }

    private static void storeDataKeys(GetDataKeysResponse response, DataKeys keys) throws IOException {
        Optional<UnlockKey> unlockKey =
                UnlockKey.from(ClusterEncryption.newBuilder().setUnlockKey(response.getUnlockKey()).build());
        keys.add(KeyRing.keys(response.getRing()), new KeyLock(unlockKey, response.getIndex()));
    }

    /** A sequence of calls that is retried as a whole. */
    private interface Attempt<R> {
        R run(PeerGrpc.PeerBlockingStub stub) throws IOException;
    }

    private <R> R callWithRetry(String action, String awaited, Duration timeout,
            CompletableFuture<FatalReason> fatalError,
            Attempt<R> attempt) throws StartupException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        SystemdNotify.notifyWaiting(awaited);
        Deadline nextWarning = Deadline.after(WARN_INTERVAL);
        while (true) {
            StringJoiner failures = new StringJoiner("; ");
            for (String address : addresses) {
                try {
                    return attempt.run(PeerGrpc.newBlockingStub(channels.to(address))
                            .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
                } catch (IOException e) {
                    throw new StartupException("can't store the data keys: " + Statuses.message(e));
                } catch (StatusRuntimeException e) {
                    if (isPermanent(e.getStatus())) {
                        throw new StartupException(address + " refuses: " + e.getStatus().getDescription());
                    }
                    failures.add(address + " answers " + e.getStatus().getCode()
                            + (e.getStatus().getDescription() == null
                                    ? ""
                                    : " (" + e.getStatus().getDescription() + ")"));
                }
            }
            if (fatalError.isDone()) {
                throw new StartupException(fatalError.join().message(), fatalError.join().kind().exitCode());
            }
            if (deadline.isExpired()) {
                throw new StartupException("gave up " + action + " after " + timeout.toSeconds() + " s: " + failures
                        + "; is a manager running there?");
            }
            if (nextWarning.isExpired()) {
                log.warn("Still {}: {}", action, failures);
                SystemdNotify.notifyWaiting(awaited + ": " + failures);
                nextWarning = Deadline.after(WARN_INTERVAL);
            }
            Thread.sleep(RETRY_DELAY);
        }
    }

    /** True if a retry would fail in the same way. */
    private static boolean isPermanent(Status status) {
        return switch (status.getCode()) {
            case INVALID_ARGUMENT, PERMISSION_DENIED, UNAUTHENTICATED, UNIMPLEMENTED -> true;
            case FAILED_PRECONDITION, OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, NOT_FOUND, ALREADY_EXISTS,
                    RESOURCE_EXHAUSTED,
                    ABORTED, OUT_OF_RANGE, INTERNAL, UNAVAILABLE, DATA_LOSS -> false;
        };
    }
}

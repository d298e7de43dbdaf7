package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.node.Deadline;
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

    private static final Duration ONE_CALL = Duration.ofSeconds(15);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration REMIND = Duration.ofSeconds(5);

    private final ManagerChannels channels;
    private final List<String> addresses;

    public JoinableCluster(ManagerChannels channels, List<String> addresses) {
        this.channels = channels;
        this.addresses = List.copyOf(addresses);
    }

    /** Requests the cluster's description, retrying until a manager responds or the timeout elapses. */
    public DescribeClusterResponse describe(Duration timeout) throws StartupException, InterruptedException {
        return untilAnswered("asking for the cluster", timeout, new CompletableFuture<>(),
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
            CompletableFuture<FatalReason> died)
            throws StartupException, InterruptedException {
        GetDataKeysRequest wanted = GetDataKeysRequest.newBuilder().setClusterId(request.getClusterId()).build();
        untilAnswered("asking to be admitted", timeout, died, stub -> {
            Optional<GetDataKeysResponse> given = given(stub, wanted);
            if (given.isPresent()) {
                take(given.get(), keys);
            }
            return stub.admitManager(request.toBuilder().setDataKeyId(keys.ring().newestId()).build());
        });
    }

    /** Returns empty if the leader's version predates data keys; its log is not encrypted. */
    private static Optional<GetDataKeysResponse> given(PeerGrpc.PeerBlockingStub stub, GetDataKeysRequest wanted) {
        try {
            return Optional.of(stub.getDataKeys(wanted));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static void take(GetDataKeysResponse given, DataKeys keys) throws IOException {
        Optional<UnlockKey> lock =
                UnlockKey.in(ClusterEncryption.newBuilder().setUnlockKey(given.getUnlockKey()).build());
        keys.add(KeyRing.keys(given.getRing()), new KeyLock(lock, given.getIndex()));
    }

    /** A sequence of calls that is retried as a whole. */
    private interface Call<R> {
        R on(PeerGrpc.PeerBlockingStub stub) throws IOException;
    }

    private <R> R untilAnswered(String what, Duration timeout, CompletableFuture<FatalReason> died,
            Call<R> call) throws StartupException, InterruptedException {
        Deadline deadline = Deadline.in(timeout);
        Deadline remindAt = Deadline.in(REMIND);
        while (true) {
            StringJoiner why = new StringJoiner("; ");
            for (String address : addresses) {
                try {
                    return call.on(PeerGrpc.newBlockingStub(channels.to(address))
                            .withDeadlineAfter(ONE_CALL.toMillis(), TimeUnit.MILLISECONDS));
                } catch (IOException e) {
                    throw new StartupException("the data keys can't be kept: " + Statuses.line(e));
                } catch (StatusRuntimeException e) {
                    if (isFinal(e.getStatus())) {
                        throw new StartupException(address + " refuses: " + e.getStatus().getDescription());
                    }
                    why.add(address + " answers " + e.getStatus().getCode()
                            + (e.getStatus().getDescription() == null
                                    ? ""
                                    : " (" + e.getStatus().getDescription() + ")"));
                }
            }
            if (died.isDone()) {
                throw new StartupException(died.join().message(), died.join().kind().exitCode());
            }
            if (deadline.isOver()) {
                throw new StartupException("gave up " + what + " after " + timeout.toSeconds() + " s: " + why
                        + "; is a manager running there?");
            }
            if (remindAt.isOver()) {
                log.warn("Still {}: {}", what, why);
                remindAt = Deadline.in(REMIND);
            }
            Thread.sleep(PAUSE);
        }
    }

    /** True if a retry would fail in the same way. */
    private static boolean isFinal(Status status) {
        return switch (status.getCode()) {
            case INVALID_ARGUMENT, PERMISSION_DENIED, UNAUTHENTICATED, UNIMPLEMENTED -> true;
            case FAILED_PRECONDITION, OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, NOT_FOUND, ALREADY_EXISTS,
                    RESOURCE_EXHAUSTED,
                    ABORTED, OUT_OF_RANGE, INTERNAL, UNAVAILABLE, DATA_LOSS -> false;
        };
    }
}

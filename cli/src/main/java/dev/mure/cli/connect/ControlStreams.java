package dev.mure.cli.connect;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.BackUpClusterRequest;
import dev.mure.v1.BackUpClusterResponse;
import dev.mure.v1.ExecRequest;
import dev.mure.v1.ForwardRequest;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.time.Duration;

/** The calls of the Control API that stream. None is repeated here: only who reads knows where to go on. */
public final class ControlStreams {
    private final Managers managers;

    ControlStreams(Managers managers) {
        this.managers = managers;
    }

    /**
     * Opens a stream at one manager, without repeating.
     *
     * @param tries counts up over tries, so that each asks another manager
     * @throws ConnectFailure when nobody is there
     * @throws IOException when that manager breaks off; {@code UNAVAILABLE} is one of these
     * @throws ControlException when it answers with another error
     */
    public MessageStream<ServiceProgress> watchService(WatchServiceRequest request, int tries) throws IOException {
        return open("WatchService", request, ServiceProgress.parser(), tries, ControlClient.TIMEOUT_WITH_ONE);
    }

    /** The same for all services and nodes. */
    public MessageStream<WatchClusterResponse> watchCluster(int tries) throws IOException {
        return open("WatchCluster", WatchClusterRequest.getDefaultInstance(), WatchClusterResponse.parser(), tries,
                ControlClient.TIMEOUT_WITH_ONE);
    }

    /** The same for events. */
    public MessageStream<WatchEventsResponse> watchEvents(WatchEventsRequest request, int tries) throws IOException {
        return open("WatchEvents", request, WatchEventsResponse.parser(), tries, ControlClient.TIMEOUT_WITH_ONE);
    }

    /** The same for what tasks write. */
    public MessageStream<ReadLogsResponse> readLogs(ReadLogsRequest request, int tries) throws IOException {
        return open("ReadLogs", request, ReadLogsResponse.parser(), tries, ControlClient.TIMEOUT_WITH_ONE);
    }

    /**
     * Opens a stream of the whole state at one manager.
     *
     * @param tries counts up over tries, so that each asks another manager
     * @throws CommandException when nobody answers at the only address that there is
     * @throws IOException when that manager can't be reached or breaks off; another one may do better
     * @throws ControlException when it answers with another error
     */
    public MessageStream<BackUpClusterResponse> backUpCluster(int tries) throws IOException {
        try {
            return open("BackUpCluster", BackUpClusterRequest.getDefaultInstance(), BackUpClusterResponse.parser(),
                    tries, ControlClient.TIMEOUT);
        } catch (ConnectFailure e) {
            if (managers.count() == 1) {
                throw new CommandException(ExitCode.UNREACHABLE,
                        "cannot reach a manager at " + managers + ": " + e.reason());
            }
            throw e;
        }
    }

    private <T> MessageStream<T> open(String method, MessageLite request, Parser<T> parser, int tries,
            Duration timeout) throws IOException {
        int position = managers.position(tries);
        MessageStream<T> stream =
                MessageStream.open(managers.at(position), ControlClient.SERVICE + method, request, parser, timeout);
        managers.prefer(position);
        return stream;
    }

    /** Passes somebody else's request on, and gives the answers as they come: both in JSON. Tries and errors are as above. */
    public MessageStream<ByteString> passOn(String method, byte[] json, int tries) throws IOException {
        int position = managers.position(tries);
        MessageStream<ByteString> stream = MessageStream.open(managers.at(position), ControlClient.SERVICE + method,
                "application/connect+json", json, bytes -> bytes, ControlClient.TIMEOUT_WITH_ONE);
        managers.prefer(position);
        return stream;
    }

    /** Opens a stream to a command in a task, at the first manager that answers. */
    public DuplexStream<TaskOutput> exec(ExecRequest first) {
        return duplex("Exec", first);
    }

    /** Opens a connection to a port of a task. */
    public DuplexStream<TaskOutput> forward(ForwardRequest first) {
        return duplex("Forward", first);
    }

    private DuplexStream<TaskOutput> duplex(String method, MessageLite first) {
        String trouble = "none answers";
        for (int tries = 0; tries < managers.count(); tries++) {
            int position = managers.position(tries);
            try {
                DuplexStream<TaskOutput> stream =
                        DuplexStream.open(managers.at(position), ControlClient.SERVICE + method,
                                TaskOutput.parser(), ControlClient.TIMEOUT_WITH_ONE);
                stream.send(first);
                managers.prefer(position);
                return stream;
            } catch (IOException e) {
                trouble = String.valueOf(e.getMessage());
            }
        }
        throw new CommandException(ExitCode.UNREACHABLE, "cannot reach a manager at " + managers + ": " + trouble);
    }
}

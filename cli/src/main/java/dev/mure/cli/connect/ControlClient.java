package dev.mure.cli.connect;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.features.FeatureLevel;
import dev.mure.features.MethodRules;
import dev.mure.features.NewFields;
import dev.mure.node.Deadline;
import dev.mure.node.UnresponsiveManager;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.ManagerStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Control API as the command line calls it. A dead manager makes it ask the next, a cluster without a leader makes it try
 * again for a while; so a killed leader is not seen by the user. A write is repeated with the same bytes and so with the same
 * request id, which makes it harmless.
 */
public final class ControlClient {
    /** How long one call is tried. An election takes a second. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** How long one of several managers may stay silent before the next is asked. */
    static final Duration TIMEOUT_WITH_ONE = Duration.ofSeconds(4);
    /** How much longer a registry may take that is asked for an image. */
    private static final Duration LOOKING_UP = Duration.ofSeconds(10);
    /** How much longer managers may wait for the tasks of a service that was removed just before. */
    public static final Duration STOPPING = Duration.ofSeconds(16);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);
    static final String SERVICE = "/mure.v1.Control/";

    private final Managers managers;
    private final ControlStreams streams;
    private final TimeSource time;
    /** Whether a write of this run was answered: from then on nothing may end as if nothing had been changed. */
    private boolean changed;

    public ControlClient(List<Endpoint> endpoints, TimeSource time) {
        this.managers = new Managers(endpoints);
        this.streams = new ControlStreams(managers);
        this.time = time;
    }

    /**
     * Asks for something.
     *
     * @param empty answer to that request
     */
    public <R extends Message> R call(Message request, R empty) {
        return call(request, empty, Duration.ZERO);
    }

    /** @param extra time that the answer may take beyond the usual */
    public <R extends Message> R call(Message request, R empty, Duration extra) {
        String method = MethodRules.methodOf(request);
        boolean write = false;
        if (!MethodRules.isReadOnly(method)) {
            MethodDescriptor rules = MethodRules.controlMethodOf(request);
            write = MethodRules.isMutating(rules);
            if (MethodRules.requiresLeader(rules)) {
                requireKnown(request);
            }
        }
        byte[] answer = new Attempts(method, "application/proto", request.toByteArray(), write, extra).untilAnswered();
        changed |= write;
        try {
            @SuppressWarnings("unchecked") // A message parses its own type.
            R whole = (R) empty.getParserForType().parseFrom(answer);
            return whole;
        } catch (InvalidProtocolBufferException e) {
            throw new CommandException(ExitCode.BUG,
                    "the answer to " + method + " can't be read: " + e.getMessage());
        }
    }

    /** Passes somebody else's request on, and gives the answer as it comes: both in JSON. */
    public byte[] passOn(MethodDescriptor method, byte[] json) {
        boolean looksUp = method.getName().equals("UpdateService") || method.getName().equals("PlanUpdate");
        return new Attempts(method.getName(), "application/json", json, MethodRules.isMutating(method),
                looksUp ? LOOKING_UP : Duration.ZERO).untilAnswered();
    }

    /** How much longer a request may take for which a registry is asked for an image. */
    public static Duration lookingUp(ImageChoice choice) {
        return choice == ImageChoice.IMAGE_CHOICE_LOOK_UP ? LOOKING_UP : Duration.ZERO;
    }

    /** For what one manager does for itself: if there were others, they would be asked next. */
    public void requireOne(String command) {
        if (managers.count() != 1) {
            throw new CliUsageException(
                    "'" + command + "' is about one manager, and there are several addresses (" + managers
                            + "): name the one with --host");
        }
    }

    /** An older leader would pass over what it does not know, without a word. A newer one asks the other managers itself. */
    private void requireKnown(Message request) {
        NewFields wanted = NewFields.of(request);
        if (wanted.level() > FeatureLevel.FIRST) {
            GetSwarmStatusResponse swarm =
                    call(GetSwarmStatusRequest.getDefaultInstance(), GetSwarmStatusResponse.getDefaultInstance());
            for (ManagerStatus manager : swarm.getManagersList()) {
                if (manager.getLeader() && FeatureLevel.of(manager.getFeatureLevel()) < wanted.level()) {
                    throw new CommandException(ExitCode.FAILURE,
                            wanted.summary() + ": needs a newer version on " + manager.getNodeName());
                }
            }
        }
    }

    /** The calls whose answers come bit by bit. */
    public ControlStreams streams() {
        return streams;
    }

    /** The addresses, for messages. */
    public String addresses() {
        return managers.toString();
    }

    /** How many addresses there are. */
    public int managerCount() {
        return managers.count();
    }

    /** The end of a command that can't see any more what becomes of a change that was made. */
    public CommandException lostContact(String why) {
        return new CommandException(ExitCode.OUTCOME_UNKNOWN, "lost contact with the managers at " + managers + " ("
                + why
                + "): what was asked for goes on in the cluster; look at it through another manager or when this one is back");
    }

    /** The tries of one call. */
    private final class Attempts {
        private final String method;
        private final String type;
        private final byte[] request;
        private final boolean write;
        private final Duration timeout;
        private final Duration timeoutWithOne;
        private final Deadline deadline;
        /** Whether a manager may have carried a write out without our seeing the answer. */
        private boolean outcomeUnknown;
        private @Nullable ControlException lastAnswer;
        private @Nullable String lastTrouble;

        Attempts(String method, String type, byte[] request, boolean write, Duration extra) {
            this.method = method;
            this.type = type;
            this.request = request;
            this.write = write;
            this.timeout = TIMEOUT.plus(extra);
            this.timeoutWithOne = TIMEOUT_WITH_ONE.plus(extra);
            this.deadline = Deadline.after(timeout, time::nanoTime);
        }

        byte[] untilAnswered() {
            long pause = FIRST_PAUSE.toNanos();
            while (true) {
                boolean someoneThere = false;
                boolean hope = true;
                for (int i = 0; i < managers.count() && !deadline.isExpired(); i++) {
                    int position = managers.position(i);
                    try {
                        byte[] answer = attempt(managers.at(position));
                        managers.prefer(position);
                        return answer;
                    } catch (ConnectFailure e) {
                        lastTrouble = e.reason();
                    } catch (IOException e) {
                        someoneThere = true;
                        hope = true;
                        outcomeUnknown = write;
                        lastTrouble = String.valueOf(e.getMessage());
                    } catch (ControlException e) {
                        hope = (someoneThere && hope) || !e.inVain();
                        someoneThere = true;
                        remember(e);
                    }
                }
                if (!someoneThere || !hope || deadline.remaining().toNanos() <= pause) {
                    throw failure(someoneThere);
                }
                time.sleep(Duration.ofNanos(pause));
                pause = Math.min(2 * pause, LONGEST_PAUSE.toNanos());
            }
        }

        /** Keeps an error that may pass, throws another. */
        private void remember(ControlException answer) {
            switch (answer.code()) {
                case UNAVAILABLE -> lastAnswer = answer;
                case DEADLINE_EXCEEDED, UNKNOWN -> {
                    outcomeUnknown |= write;
                    lastAnswer = answer;
                }
                default -> throw answer;
            }
        }

        private CommandException failure(boolean someoneThere) {
            if (outcomeUnknown) {
                String why = lastAnswer != null ? lastAnswer.getMessage() : lastTrouble;
                return new CommandException(ExitCode.OUTCOME_UNKNOWN,
                        "the answer to " + method + " was lost (" + why
                                + "): the change may have been made or not; look before you repeat it");
            }
            if (lastAnswer != null) {
                String why = lastAnswer.getMessage();
                if (changed) {
                    return lostContact(why);
                }
                if (lastAnswer.inVain()) {
                    return lastAnswer;
                }
                return new CommandException(ExitCode.UNREACHABLE,
                        "no manager could answer within " + timeout.toSeconds() + " seconds"
                                + (why.isEmpty() ? "" : ": " + why));
            }
            String why = managers.count() == 1 && lastTrouble != null ? lastTrouble : "none answers";
            if (changed) {
                return lostContact(why);
            }
            return new CommandException(ExitCode.UNREACHABLE, "cannot reach a manager at " + managers + ": " + why
                    + (someoneThere
                            ? ""
                            : "; " + ConnectionAdvice.whereNobodyAnswers(managers.at(0), UnresponsiveManager.LOCAL)));
        }

        private byte[] attempt(Endpoint endpoint) throws IOException {
            Duration timeout = managers.count() > 1 ? deadline.remaining(timeoutWithOne) : deadline.remaining();
            try (HttpConnection connection = HttpConnection.open(endpoint, timeout)) {
                int status = connection.post(SERVICE + method, type, timeout.toMillis(), request);
                byte[] body = connection.readBody();
                if (status == 200 && connection.contentType().equals(type)) {
                    return body;
                }
                throw error(endpoint, method, status, body);
            }
        }
    }

    /** What an answer means that is not the one asked for. */
    static ControlException error(Endpoint endpoint, String method, int status, byte[] body) {
        ControlException error = status == 200 ? null : ErrorBody.ofUnary(new String(body, StandardCharsets.UTF_8));
        if (error != null) {
            return error;
        }
        Code code = status == 200 ? Code.UNIMPLEMENTED : Code.ofHttpStatus(status);
        return new ControlException(code,
                endpoint + " answered " + method + " with HTTP status " + status + " and no answer of a Mure manager");
    }
}

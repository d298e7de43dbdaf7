package dev.mure.cli.connect;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/** Reads a stream through whichever manager answers. Where one was lost the next goes on: who reads asks it for the rest. */
public final class ResumedStream {
    /** A stream that is silent for longer is opened anew: who vanished does not say so. */
    private static final Duration SILENCE = Duration.ofMinutes(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final ControlClient client;
    private final TimeSource time;

    /** Asks for what was not received yet. */
    public interface Opening<T> {
        /** @param tries as {@link ControlStreams} takes it */
        MessageStream<T> open(int tries) throws IOException;
    }

    public ResumedStream(ControlClient client, TimeSource time) {
        this.client = client;
        this.time = time;
    }

    /** Takes all that comes, until there is no more. */
    public <T> void read(Opening<T> opening, Consumer<T> taker) {
        long heard = time.nanoTime();
        boolean heardAny = false;
        int tries = 0;
        while (true) {
            try (MessageStream<T> stream = opening.open(tries)) {
                for (T answer = stream.next(SILENCE); answer != null; answer = stream.next(SILENCE)) {
                    taker.accept(answer);
                    heard = time.nanoTime();
                    heardAny = true;
                    tries = 0;
                }
                return;
            } catch (IOException e) {
                tries++;
                boolean nobodyThere = e instanceof ConnectFailure && !heardAny && tries >= client.managerCount();
                if (nobodyThere || time.nanoTime() - heard > TIMEOUT.plus(SILENCE).toNanos()) {
                    throw new CommandException(ExitCode.UNREACHABLE,
                            "cannot reach a manager at " + client.addresses() + ": " + e.getMessage());
                }
                time.sleep(PAUSE);
            }
        }
    }
}

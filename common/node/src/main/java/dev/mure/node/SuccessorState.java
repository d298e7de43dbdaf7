package dev.mure.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The progress of a restarted agent while its predecessor serves. It is stored in the agent's state directory, and valid
 * while {@link #LOCK} is held. Other releases read the names.
 */
public enum SuccessorState {
    AWAITING_MANAGER("a manager to respond"), AWAITING_ROUTES("its routes and ports"),
    LISTENING("the previous process to close its ports"), STOPPING("the previous process to close its ports");

    /** The lock in the data directory of a running agent that can relieve a predecessor. */
    public static final String LOCK = "agent-successor";
    private static final String FILE = "successor";

    private final String awaited;

    SuccessorState(String awaited) {
        this.awaited = awaited;
    }

    public String describe() {
        return "the previous agent process serves with its old routes; the new one waits for " + awaited;
    }

    /** Returns empty if no agent waits, or while the file is being written. */
    public static Optional<SuccessorState> read(Path stateDirectory) {
        try {
            return Optional.of(valueOf(Files.readString(stateDirectory.resolve(FILE)).strip()));
        } catch (IOException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    public void write(Path stateDirectory) throws IOException {
        Files.writeString(stateDirectory.resolve(FILE), name() + "\n");
    }

    public static void delete(Path stateDirectory) throws IOException {
        Files.deleteIfExists(stateDirectory.resolve(FILE));
    }
}

package dev.mure.cli.process;

import dev.mure.node.CommandResult;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;

/** Describes the terminal behind the standard streams, if there is one. */
public interface Screen {

    /**
     * True if output goes to a terminal, where lines can be redrawn and are truncated to fit. Files and pipes get whole
     * lines.
     */
    boolean isTerminal();

    /** True if a person can answer a question: standard input and standard error are a terminal. */
    default boolean isInteractive() {
        return false;
    }

    /** Returns the terminal width in columns. */
    int columns();

    /** No terminal: output goes to a file, a pipe or a test. */
    Screen NONE = new Screen() {
        @Override
        public boolean isTerminal() {
            return false;
        }

        @Override
        public int columns() {
            return DEFAULT_COLUMNS;
        }
    };

    /** The terminal that this process was started from. The launcher script detects it, because the JDK cannot. */
    Screen SYSTEM = new Screen() {
        @Override
        public boolean isTerminal() {
            return "true".equals(System.getProperty("mure.terminal"));
        }

        @Override
        public boolean isInteractive() {
            return "true".equals(System.getProperty("mure.interactive"));
        }

        @Override
        public int columns() {
            return sttyColumns();
        }
    };

    /** Width assumed when the terminal does not report one. */
    int DEFAULT_COLUMNS = 80;

    private static int sttyColumns() {
        try {
            ProcessBuilder stty = new ProcessBuilder("stty", "size").redirectInput(new File("/dev/tty"));
            String[] size = CommandResult.run(stty, Duration.ofSeconds(1)).output().trim().split(" ", -1);
            int columns = size.length == 2 ? Integer.parseInt(size[1]) : 0;
            return columns > 0 ? columns : DEFAULT_COLUMNS;
        } catch (IOException | TimeoutException | NumberFormatException e) {
            return DEFAULT_COLUMNS;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return DEFAULT_COLUMNS;
        }
    }
}

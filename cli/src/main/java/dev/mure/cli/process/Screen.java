package dev.mure.cli.process;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Reports whether standard output is a terminal, and its width. */
public interface Screen {

    /**
     * True if output goes to a terminal, where lines can be redrawn and are truncated to fit. Files and pipes get whole
     * lines.
     */
    boolean isTerminal();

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
        public int columns() {
            return sttyColumns();
        }
    };

    /** Width assumed when the terminal does not report one. */
    int DEFAULT_COLUMNS = 80;

    private static int sttyColumns() {
        try {
            Process stty = new ProcessBuilder("stty", "size").redirectInput(new File("/dev/tty"))
                    .redirectError(ProcessBuilder.Redirect.DISCARD).start();
            if (!stty.waitFor(1, TimeUnit.SECONDS)) {
                stty.destroyForcibly();
                return DEFAULT_COLUMNS;
            }
            String[] size =
                    new String(stty.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).trim().split(" ", -1);
            int columns = size.length == 2 ? Integer.parseInt(size[1]) : 0;
            return columns > 0 ? columns : DEFAULT_COLUMNS;
        } catch (IOException | NumberFormatException e) {
            return DEFAULT_COLUMNS;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return DEFAULT_COLUMNS;
        }
    }
}

package dev.mure.cli.process;

import dev.mure.node.CommandResult;
import dev.mure.v1.TerminalSize;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The user's terminal in raw mode, so that keystrokes reach the command unprocessed. Uses `stty`, because loading any
 * terminal library takes longer than the rest of the startup.
 */
public final class Terminal implements AutoCloseable {
    private final String originalSettings;
    private final TerminalSize size;
    private boolean restored;

    private Terminal(String originalSettings, TerminalSize size) {
        this.originalSettings = originalSettings;
        this.size = size;
    }

    /** Switches the terminal on standard input to raw mode; returns empty if standard input is not a terminal. */
    public static Optional<Terminal> enterRawMode() {
        List<String> lines = run("stty -g && stty size && stty raw -echo");
        return lines.size() < 2 ? Optional.empty() : Optional.of(new Terminal(lines.getFirst(), size(lines.get(1))));
    }

    public TerminalSize size() {
        return size;
    }

    /** Sets whether keys such as Ctrl-C signal this process, instead of being input. */
    public synchronized void setSignalKeys(boolean enabled) {
        if (!restored) {
            List<String> _ = run(enabled ? "stty isig" : "stty -isig");
        }
    }

    /** Returns the size of the controlling terminal, or an empty size if there is no terminal. */
    public static TerminalSize screenSize() {
        List<String> lines = run("stty size </dev/tty");
        return lines.isEmpty() ? TerminalSize.getDefaultInstance() : size(lines.getFirst());
    }

    /** Calls the listener whenever the user resizes the terminal. */
    public static void onResize(Consumer<TerminalSize> listener) {
        // sun.misc.Signal is JDK-internal and has no replacement. If it is missing, resizes are ignored.
        try {
            Class<?> signalClass = Class.forName("sun.misc.Signal");
            Class<?> handlerClass = Class.forName("sun.misc.SignalHandler");
            Object signalHandler = Proxy.newProxyInstance(Terminal.class.getClassLoader(), new Class<?>[]{handlerClass},
                    (_, method, _) -> {
                        if (method.getName().equals("handle")) {
                            TerminalSize size = screenSize();
                            if (size.getRows() > 0) {
                                listener.accept(size);
                            }
                        }
                        return null;
                    });
            Object _ = signalClass.getMethod("handle", signalClass, handlerClass)
                    .invoke(null, signalClass.getConstructor(String.class).newInstance("WINCH"), signalHandler);
        } catch (ReflectiveOperationException e) {
            // Best effort; see above.
        }
    }

    private static TerminalSize size(String text) {
        String[] numbers = text.split(" ", 2);
        return numbers.length < 2
                ? TerminalSize.getDefaultInstance()
                : TerminalSize.newBuilder()
                        .setRows(Integer.parseInt(numbers[0]))
                        .setColumns(Integer.parseInt(numbers[1].strip()))
                        .build();
    }

    private static List<String> run(String command) {
        try {
            CommandResult result =
                    CommandResult.run(new ProcessBuilder("/bin/sh", "-c", command).redirectInput(Redirect.INHERIT));
            return result.exitCode() == 0 ? result.output().lines().toList() : List.of();
        } catch (IOException e) {
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    /** Restores the terminal's original settings. */
    @Override
    public synchronized void close() {
        if (!restored) {
            restored = true;
            List<String> _ = run("stty " + originalSettings);
        }
    }

    /** Restores the terminal's original settings; a no-op for null. */
    public static void restore(@Nullable Terminal terminal) {
        if (terminal != null) {
            terminal.close();
        }
    }
}

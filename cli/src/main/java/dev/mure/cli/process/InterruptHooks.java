package dev.mure.cli.process;

/** Registers cleanup actions that run when the process is terminated by Ctrl-C or SIGTERM. */
public interface InterruptHooks {

    /** A registered action; closing the registration removes the action. */
    interface Registration extends AutoCloseable {
        @Override
        void close();
    }

    /** Runs the action if the process is terminated before the returned registration is closed. */
    Registration register(Runnable action);

    /** No-op hooks, for a run that is never interrupted externally or whose creator handles interruption. */
    InterruptHooks NONE = new InterruptHooks() {
        @Override
        public Registration register(Runnable action) {
            return () -> {};
        }
    };

    /** Uses the shutdown hooks of this JVM. The JVM itself exits with 130 after Ctrl-C. */
    InterruptHooks SYSTEM = new InterruptHooks() {
        @Override
        public Registration register(Runnable action) {
            Thread hook = new Thread(() -> {
                try {
                    action.run();
                } catch (BrokenPipeException | CommandException e) {
                    // The process is exiting, so the error cannot be reported.
                }
            }, "mure-last-act");
            try {
                Runtime.getRuntime().addShutdownHook(hook);
            } catch (IllegalStateException e) {
                return () -> {}; // The caller is itself such an action, and may finish.
            }
            return () -> {
                try {
                    Runtime.getRuntime().removeShutdownHook(hook);
                } catch (IllegalStateException e) {
                    // Shutdown is already in progress, so the hook runs.
                }
            };
        }
    };
}

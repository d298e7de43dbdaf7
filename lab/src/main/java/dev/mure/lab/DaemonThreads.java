package dev.mure.lab;

/** Starts daemon threads, which do not keep the JVM alive. */
final class DaemonThreads {

    private DaemonThreads() {}

    static void start(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }
}

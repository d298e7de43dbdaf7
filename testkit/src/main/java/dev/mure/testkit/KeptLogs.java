package dev.mure.testkit;

import dev.mure.lab.LocalCluster;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/** Says under a test's failure where the logs of its cluster are, and how they end. */
public final class KeptLogs extends Exception {

    private KeptLogs(String message) {
        super(message, null, false, false);
    }

    /** Keeps them below the system property {@code mure.logs}, else in {@code mure-logs} of the build's directory. */
    public static void attach(LocalCluster cluster, ExtensionContext context, Throwable failure) {
        if (failure instanceof TestAbortedException) {
            return;
        }
        String build =
                Files.isDirectory(Path.of("build")) && !Files.isDirectory(Path.of("target")) ? "build" : "target";
        Path kept = Path.of(System.getProperty("mure.logs", build + "/mure-logs"),
                context.getRequiredTestClass().getSimpleName(),
                context.getTestMethod().map(Method::getName).orElse("")).toAbsolutePath();
        cluster.logs().copyTo(kept);
        failure.addSuppressed(new KeptLogs(kept + cluster.logs().tails()));
    }
}

package dev.mure.testkit;

import dev.mure.lab.LocalCluster;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/** A suppressed exception on a test's failure that names the directory of the cluster's logs and shows their tails. */
public final class FailureLogs extends Exception {

    private FailureLogs(String message) {
        super(message, null, false, false);
    }

    /**
     * Copies the logs to the directory in the system property {@code mure.logs}, or else to {@code mure-logs} in the
     * build directory.
     */
    public static void attach(LocalCluster cluster, ExtensionContext context, Throwable failure) {
        if (failure instanceof TestAbortedException) {
            return;
        }
        String build =
                Files.isDirectory(Path.of("build")) && !Files.isDirectory(Path.of("target")) ? "build" : "target";
        Path directory = Path.of(System.getProperty("mure.logs", build + "/mure-logs"),
                context.getRequiredTestClass().getSimpleName(),
                context.getTestMethod().map(Method::getName).orElse("")).toAbsolutePath();
        cluster.logs().copyTo(directory);
        failure.addSuppressed(new FailureLogs(directory + cluster.logs().tails()));
    }
}

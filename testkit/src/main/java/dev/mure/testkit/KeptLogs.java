package dev.mure.testkit;

import dev.mure.lab.LocalCluster;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Attaches a cluster's logs to a test's failure.
 *
 * @deprecated use {@link FailureLogs}
 */
@Deprecated
public final class KeptLogs extends Exception {

    private KeptLogs() {}

    /** See {@link FailureLogs#attach}. */
    public static void attach(LocalCluster cluster, ExtensionContext context, Throwable failure) {
        FailureLogs.attach(cluster, context, failure);
    }
}

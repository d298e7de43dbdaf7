package dev.mure.testing;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Stops Awaitility from failing on uncaught exceptions in other threads. Test classes run in parallel, and Ratis and
 * gRPC threads throw when another class closes its server. JUnit auto-detects this extension in every module that
 * depends on this one.
 */
public final class IgnoreForeignExceptions implements BeforeAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
    }
}

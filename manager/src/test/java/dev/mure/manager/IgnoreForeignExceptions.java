package dev.mure.manager;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Stops Awaitility from failing on uncaught exceptions in other threads. Test classes run in parallel, and Ratis
 * threads throw when another class closes a Raft member. JUnit auto-detects this extension, so no class has to declare
 * it.
 */
public final class IgnoreForeignExceptions implements BeforeAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
    }
}

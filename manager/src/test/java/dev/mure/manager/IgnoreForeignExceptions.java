package dev.mure.manager;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Test classes run side by side, and Ratis' threads throw when a member of another one is closed: who waits for something is not to fail for that.
 * Found by JUnit, so that no class has to name it.
 */
public final class IgnoreForeignExceptions implements BeforeAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
    }
}

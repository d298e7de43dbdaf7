package dev.mure.manager.lifecycle.start;

import dev.mure.node.SystemdNotify;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies the service manager that startup is complete: the process is managing, standing by, or waiting to be
 * unlocked.
 */
public final class ReadyNotifier {

    private static final Logger log = LoggerFactory.getLogger(ReadyNotifier.class);

    private ReadyNotifier() {}

    /** Sends the notification. May be called repeatedly. */
    public static void notifyReady() {
        try {
            SystemdNotify.notifyReady();
        } catch (IOException e) {
            log.warn("{}", e.getMessage(), e);
        }
    }
}

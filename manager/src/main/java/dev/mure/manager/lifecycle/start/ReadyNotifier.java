package dev.mure.manager.lifecycle.start;

import dev.mure.node.SystemdNotify;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells whoever started the process that it does all it can for now: it manages, stands by, or waits to be unlocked. */
public final class ReadyNotifier {

    private static final Logger log = LoggerFactory.getLogger(ReadyNotifier.class);

    private ReadyNotifier() {}

    /** May be told again. */
    public static void tell() {
        try {
            SystemdNotify.ready();
        } catch (IOException e) {
            log.warn("{}", e.getMessage(), e);
        }
    }
}

package dev.mure.client.transport;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.util.Locale;

/** No connection could be established, so nothing was sent. The message is a short reason for users. */
public final class UnreachableException extends IOException {

    public UnreachableException(String reason) {
        super(reason);
    }

    UnreachableException(Exception cause) {
        super(reason(cause), cause);
    }

    private static String reason(Exception cause) {
        if (cause instanceof UnresolvedAddressException || cause instanceof UnknownHostException) {
            return "unknown host";
        }
        String message = cause.getMessage();
        if (message == null || message.isEmpty()) {
            return "connection failed";
        }
        return message.equals("No such file or directory") ? "no such socket" : message.toLowerCase(Locale.ROOT);
    }
}

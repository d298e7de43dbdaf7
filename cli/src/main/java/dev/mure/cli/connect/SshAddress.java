package dev.mure.cli.connect;

import dev.mure.cli.process.CliUsageException;
import dev.mure.node.ManagerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code ssh://} address. No part can be read as an option of {@code ssh}, or has a meaning for a shell.
 *
 * @param user null, like the port, to leave it to the user's configuration
 * @param socket the manager's socket on that host
 */
record SshAddress(String text, @Nullable String user, String host, @Nullable String port, Path socket) {

    private static final Pattern SYNTAX = Pattern.compile("ssh://(?:(?<user>\\w[\\w.@-]*)@)?"
            + "(?:(?<name>\\w[\\w.-]*)|\\[(?<ipv6>[\\p{XDigit}:.]+)])(?::(?<port>[1-9][0-9]{0,4}))?"
            + "(?:/|(?<socket>/[\\w./-]+))?");
    private static final int MAX_PORT = 65_535;

    /** @param source the origin of the text, for the error message */
    static SshAddress parse(String text, String source) {
        Matcher parts = SYNTAX.matcher(text);
        if (!parts.matches() || (parts.group("port") != null && Integer.parseInt(parts.group("port")) > MAX_PORT)) {
            throw new CliUsageException(
                    "invalid address \"" + text + "\" in " + source + ": expected ssh://[USER@]HOST[:PORT][/SOCKET]");
        }
        String socket = parts.group("socket");
        return new SshAddress(text, parts.group("user"),
                Objects.requireNonNullElse(parts.group("name"), parts.group("ipv6")), parts.group("port"),
                socket == null ? Endpoints.SERVICE_DIRECTORY.resolve(ManagerSocket.NAME) : Path.of(socket));
    }

    /** Returns the arguments that make {@code ssh} log in there. */
    List<String> arguments() {
        String destination = user == null ? host : user + '@' + host;
        return port == null ? List.of(destination) : List.of("-p", port, destination);
    }

    /** Returns the command with which the user can try the login by hand. */
    String loginCommand() {
        return "ssh " + String.join(" ", arguments());
    }
}

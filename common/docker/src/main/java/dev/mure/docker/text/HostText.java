package dev.mure.docker.text;

/**
 * Parses and formats extra {@code /etc/hosts} entries. Users write {@code NAME:IP}, whereas the file has
 * {@code IP NAME}.
 */
public final class HostText {
    private static final String EXPECTED = "NAME:IP, for example db:10.0.0.5";

    private HostText() {}

    /** Converts a line of the hosts file to the user's notation. */
    public static String format(String line) {
        int space = line.indexOf(' ');
        return line.substring(space + 1) + ':' + line.substring(0, Math.max(0, space));
    }

    /** Converts the user's notation to a line of the hosts file. */
    public static String parse(String host) {
        if (host.indexOf(' ') >= 0) {
            throw new InvalidTextException(EXPECTED);
        }
        return parseWithAliases(host);
    }

    /** Like {@link #parse}, but allows several names before the address: {@code db db.example:10.0.0.5}. */
    public static String parseWithAliases(String host) {
        int separator = host.indexOf('=') > 0 ? host.indexOf('=') : host.indexOf(':');
        String address = separator < 0 ? "" : host.substring(separator + 1).replaceAll("^\\[(.*)]$", "$1");
        if (separator <= 0 || address.isEmpty() || address.indexOf(' ') >= 0) {
            throw new InvalidTextException(EXPECTED);
        }
        return address + ' ' + host.substring(0, separator);
    }
}

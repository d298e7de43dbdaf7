package dev.mure.docker;

import dev.mure.v1.PortConfig;
import java.util.ArrayList;
import java.util.List;

/** Parses published ports in Docker's short form {@code 8080:80} and its long form, including Mure's extensions. */
public final class PortText {
    private static final int MAX_PORT = 65_535;
    private static final String EXPECTED = "8080:80, 127.0.0.1:8080:80 or target=80,published=8080 with any of"
            + " mode=host, protocol=udp, only-at=ADDRESS, client-address=kept";
    private static final String NUMBERS = "port numbers from 1 to " + MAX_PORT;

    private PortText() {}

    /** Parses either form. The short form may denote several ports: {@code 8000-8002:8000-8002}. */
    public static List<PortEntry> parse(String text) {
        return text.indexOf('=') < 0 ? shortForm(text) : List.of(longForm(text));
    }

    /** Parses {@code [ADDRESS:][PUBLISHED:]TARGET[/PROTOCOL]}; an IPv6 address is enclosed in brackets. */
    private static List<PortEntry> shortForm(String text) {
        int slash = text.indexOf('/');
        PortConfig.Protocol protocol = slash < 0
                ? PortConfig.Protocol.TCP
                : protocol(text.substring(slash + 1), "protocol tcp or udp");
        String ports = slash < 0 ? text : text.substring(0, slash);
        int last = ports.lastIndexOf(':');
        int first = last < 0 ? -1 : ports.lastIndexOf(':', last - 1);
        String where = first < 0 ? "" : ports.substring(0, first);
        if (where.startsWith("[") && where.endsWith("]")) {
            where = where.substring(1, where.length() - 1);
        } else if (where.indexOf(':') >= 0 || first == 0) {
            throw new InvalidTextException(EXPECTED);
        }
        int[] targets = range(ports.substring(last + 1));
        String published = last < 0 ? "" : ports.substring(first + 1, last);
        int[] numbers = published.isEmpty() ? new int[]{0, targets[1] - targets[0]} : range(published);
        int count = numbers[1] - numbers[0];
        boolean oneTarget = targets[0] == targets[1];
        if (!oneTarget && count != targets[1] - targets[0]) {
            throw new InvalidTextException("as many published ports as ports of the task");
        }
        List<PortEntry> all = new ArrayList<>();
        for (int i = 0; i <= count; i++) {
            all.add(new PortEntry(true, protocol, oneTarget ? targets[0] : targets[0] + i,
                    published.isEmpty() ? 0 : numbers[0] + i, where, false));
        }
        return all;
    }

    private static PortEntry longForm(String text) {
        boolean everywhere = true;
        PortConfig.Protocol protocol = PortConfig.Protocol.TCP;
        int target = 0;
        int published = 0;
        String onlyAt = "";
        boolean clientAddressKept = false;
        for (String field : fields(text)) {
            int equals = field.indexOf('=');
            String key = equals < 0 ? field : field.substring(0, equals);
            String value = equals < 0 ? "" : field.substring(equals + 1);
            switch (key) {
                case "mode" -> everywhere = choice(value, "ingress", "host");
                case "target" -> target = number(value, NUMBERS);
                case "published" -> published = number(value, NUMBERS);
                case "protocol" -> protocol = protocol(value, "protocol=tcp or protocol=udp");
                case "only-at" -> onlyAt = value;
                case "client-address" -> clientAddressKept = choice(value, "kept", "kept");
                default -> throw new InvalidTextException(EXPECTED);
            }
        }
        if (target == 0) {
            throw new InvalidTextException(EXPECTED);
        }
        if (!everywhere && (clientAddressKept || !onlyAt.isEmpty())) {
            throw new InvalidTextException("only-at and client-address with mode=ingress only");
        }
        return new PortEntry(everywhere, protocol, target, published, onlyAt, clientAddressKept);
    }

    /** Returns true for {@code trueValue} and false for {@code falseValue}; rejects any other value. */
    private static boolean choice(String value, String yes, String no) {
        if (!value.equals(yes) && !value.equals(no)) {
            throw new InvalidTextException(EXPECTED);
        }
        return value.equals(yes);
    }

    /** Returns the first and last port of a range. */
    private static int[] range(String range) {
        int dash = range.indexOf('-');
        int first = number(dash < 0 ? range : range.substring(0, dash), EXPECTED);
        int last = dash < 0 ? first : number(range.substring(dash + 1), EXPECTED);
        if (last < first) {
            throw new InvalidTextException(EXPECTED);
        }
        return new int[]{first, last};
    }

    public static int number(String value, String expected) {
        try {
            int port = Integer.parseInt(value);
            if (port >= 1 && port <= MAX_PORT) {
                return port;
            }
        } catch (NumberFormatException e) {
            throw new InvalidTextException(expected);
        }
        throw new InvalidTextException(expected);
    }

    public static PortConfig.Protocol protocol(String value, String expected) {
        return switch (value) {
            case "tcp" -> PortConfig.Protocol.TCP;
            case "udp" -> PortConfig.Protocol.UDP;
            default -> throw new InvalidTextException(expected);
        };
    }

    private static List<String> fields(String text) {
        List<String> fields = new ArrayList<>();
        int from = 0;
        for (int comma = text.indexOf(','); comma >= 0; comma = text.indexOf(',', from)) {
            fields.add(text.substring(from, comma).strip());
            from = comma + 1;
        }
        fields.add(text.substring(from).strip());
        return fields;
    }
}

package dev.mure.docker;

import dev.mure.docker.text.InvalidTextException;
import dev.mure.v1.PortConfig;
import java.util.ArrayList;
import java.util.List;

/** Parses published ports in Docker's short form {@code 8080:80} and its long form, including Mure's extensions. */
public final class PortText {
    private static final int MAX_PORT = 65_535;
    private static final String EXPECTED = "8080:80, 127.0.0.1:8080:80 or target=80,published=8080 with any of"
            + " mode=host, protocol=udp, only-at=ADDRESS, client-address=kept";
    private static final String EXPECTED_NUMBERS = "port numbers from 1 to " + MAX_PORT;

    private PortText() {}

    /** Parses either form. The short form may denote several ports: {@code 8000-8002:8000-8002}. */
    public static List<PortEntry> parse(String text) {
        return text.indexOf('=') < 0 ? parseShortForm(text) : List.of(parseLongForm(text));
    }

    /** Parses {@code [ADDRESS:][PUBLISHED:]TARGET[/PROTOCOL]}; an IPv6 address is enclosed in brackets. */
    private static List<PortEntry> parseShortForm(String text) {
        int slash = text.indexOf('/');
        PortConfig.Protocol protocol = slash < 0
                ? PortConfig.Protocol.TCP
                : parseProtocol(text.substring(slash + 1), "protocol tcp or udp");
        String ports = slash < 0 ? text : text.substring(0, slash);
        int last = ports.lastIndexOf(':');
        int first = last < 0 ? -1 : ports.lastIndexOf(':', last - 1);
        String address = first < 0 ? "" : ports.substring(0, first);
        if (address.startsWith("[") && address.endsWith("]")) {
            address = address.substring(1, address.length() - 1);
        } else if (address.indexOf(':') >= 0 || first == 0) {
            throw new InvalidTextException(EXPECTED);
        }
        int[] targetRange = parseRange(ports.substring(last + 1));
        String published = last < 0 ? "" : ports.substring(first + 1, last);
        int[] publishedRange =
                published.isEmpty() ? new int[]{0, targetRange[1] - targetRange[0]} : parseRange(published);
        int count = publishedRange[1] - publishedRange[0];
        boolean singleTarget = targetRange[0] == targetRange[1];
        if (!singleTarget && count != targetRange[1] - targetRange[0]) {
            throw new InvalidTextException("the same number of published and target ports");
        }
        List<PortEntry> entries = new ArrayList<>();
        for (int i = 0; i <= count; i++) {
            entries.add(new PortEntry(true, protocol, singleTarget ? targetRange[0] : targetRange[0] + i,
                    published.isEmpty() ? 0 : publishedRange[0] + i, address, false));
        }
        return entries;
    }

    private static PortEntry parseLongForm(String text) {
        boolean ingress = true;
        PortConfig.Protocol protocol = PortConfig.Protocol.TCP;
        int target = 0;
        int published = 0;
        String onlyAt = "";
        boolean clientAddressKept = false;
        for (String field : splitFields(text)) {
            int equals = field.indexOf('=');
            String key = equals < 0 ? field : field.substring(0, equals);
            String value = equals < 0 ? "" : field.substring(equals + 1);
            switch (key) {
                case "mode" -> ingress = parseChoice(value, "ingress", "host");
                case "target" -> target = parsePort(value, EXPECTED_NUMBERS);
                case "published" -> published = parsePort(value, EXPECTED_NUMBERS);
                case "protocol" -> protocol = parseProtocol(value, "protocol=tcp or protocol=udp");
                case "only-at" -> onlyAt = value;
                case "client-address" -> clientAddressKept = parseChoice(value, "kept", "kept");
                default -> throw new InvalidTextException(EXPECTED);
            }
        }
        if (target == 0) {
            throw new InvalidTextException(EXPECTED);
        }
        if (!ingress && (clientAddressKept || !onlyAt.isEmpty())) {
            throw new InvalidTextException("only-at and client-address with mode=ingress only");
        }
        return new PortEntry(ingress, protocol, target, published, onlyAt, clientAddressKept);
    }

    /** Returns true for {@code trueValue} and false for {@code falseValue}; rejects any other value. */
    private static boolean parseChoice(String value, String trueValue, String falseValue) {
        if (!value.equals(trueValue) && !value.equals(falseValue)) {
            throw new InvalidTextException(EXPECTED);
        }
        return value.equals(trueValue);
    }

    /** Returns the first and last port of a range. */
    private static int[] parseRange(String range) {
        int dash = range.indexOf('-');
        int first = parsePort(dash < 0 ? range : range.substring(0, dash), EXPECTED);
        int last = dash < 0 ? first : parsePort(range.substring(dash + 1), EXPECTED);
        if (last < first) {
            throw new InvalidTextException(EXPECTED);
        }
        return new int[]{first, last};
    }

    public static int parsePort(String value, String expected) {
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

    public static PortConfig.Protocol parseProtocol(String value, String expected) {
        return switch (value) {
            case "tcp" -> PortConfig.Protocol.TCP;
            case "udp" -> PortConfig.Protocol.UDP;
            default -> throw new InvalidTextException(expected);
        };
    }

    private static List<String> splitFields(String text) {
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

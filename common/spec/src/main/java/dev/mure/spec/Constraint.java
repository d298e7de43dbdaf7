package dev.mure.spec;

import dev.mure.v1.Node;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A placement constraint: a node attribute must equal, or must not equal, a value. Values are compared ignoring case; a
 * missing attribute equals no value.
 */
record Constraint(Attribute attribute, boolean equal, String value) {

    private static final List<String> OPERATORS = List.of("==", "!=");
    private static final Pattern KEY = Pattern.compile("[a-zA-Z_][a-zA-Z0-9_.-]+");
    private static final Pattern VALUE = Pattern.compile("[a-zA-Z0-9:\\-_\\s.*()?+\\[\\]\\\\^$|/]+");
    private static final int LONGEST_SHOWN = 80;

    /** The result of parsing a constraint. */
    sealed interface Parsed {

        record Valid(Constraint constraint) implements Parsed {}

        /**
         * The string is not a valid constraint.
         *
         * @param reason a one-line message
         */
        record Faulty(String why) implements Parsed {}
    }

    /** A node attribute that a constraint can test. */
    sealed interface Attribute {

        Optional<String> of(Node node);

        /** Normalizes a value for comparison. */
        default String normal(String value) {
            return value.toLowerCase(Locale.ROOT);
        }

        /** Compares a node's value with a constraint's value; both are normalized. */
        default boolean matches(String actual, String wanted) {
            return actual.equals(wanted);
        }
    }

    private record NodeLabel(LabelKey key) implements Attribute {
        @Override
        public Optional<String> of(Node node) {
            return key.valueOn(node);
        }
    }

    private enum Known implements Attribute {
        ID("node.id") {
            @Override
            String text(Node node) {
                return node.getId();
            }
        },
        HOSTNAME("node.hostname") {
            @Override
            String text(Node node) {
                return node.getName();
            }
        },
        IP("node.ip") {
            @Override
            String text(Node node) {
                return NodeIp.of(node);
            }

            @Override
            public boolean matches(String actual, String wanted) {
                return NodeIp.matches(actual, wanted);
            }
        },
        ROLE("node.role") {
            @Override
            String text(Node node) {
                return node.hasManager() ? MANAGER : WORKER;
            }
        },
        OS("node.platform.os") {
            @Override
            String text(Node node) {
                return node.getDescription().getOs();
            }
        },
        ARCHITECTURE("node.platform.arch") {
            @Override
            String text(Node node) {
                return node.getDescription().getArchitecture();
            }

            @Override
            public String normal(String value) {
                return switch (value.toLowerCase(Locale.ROOT)) {
                    case "x86_64" -> "amd64";
                    case "aarch64" -> "arm64";
                    case String other -> other;
                };
            }
        };

        private static final String MANAGER = "manager";
        private static final String WORKER = "worker";

        private final String key;

        Known(String key) {
            this.key = key;
        }

        /** Returns the attribute's value; an empty string if the node has not reported it. */
        abstract String text(Node node);

        @Override
        public Optional<String> of(Node node) {
            return Optional.of(text(node)).filter(text -> !text.isEmpty());
        }

        static Optional<Known> named(String key) {
            return Arrays.stream(values()).filter(attribute -> attribute.key.equalsIgnoreCase(key)).findFirst();
        }

        static String keys() {
            return Arrays.stream(values()).map(attribute -> attribute.key).collect(Collectors.joining(", "));
        }
    }

    /** Parses {@code KEY==VALUE} or {@code KEY!=VALUE}, ignoring whitespace around the key and value. */
    static Parsed parse(String text) {
        for (String operator : OPERATORS) {
            int at = text.indexOf(operator);
            if (at >= 0) {
                return parse(text, text.substring(0, at).strip(), operator.equals("=="),
                        text.substring(at + operator.length()).strip());
            }
        }
        return faulty(text, "has neither == nor !=: write KEY==VALUE or KEY!=VALUE, for example node.labels.zone==a");
    }

    private static Parsed parse(String text, String key, boolean equal, String value) {
        if (!KEY.matcher(key).matches()) {
            return faulty(text, "has no valid key: write KEY==VALUE or KEY!=VALUE, for example node.labels.zone==a");
        }
        if (!VALUE.matcher(value).matches()) {
            return faulty(text, value.isEmpty()
                    ? "has no value: write one behind the operator"
                    : "has a value that can't be compared: use letters, digits, blanks and : - _ . * ( ) ? + [ ] \\ ^ $ | /");
        }
        Optional<LabelKey> label = LabelKey.parse(key);
        if (label.isPresent()) {
            return valid(new NodeLabel(label.get()), equal, value);
        }
        Optional<Known> known = Known.named(key);
        if (known.isEmpty()) {
            return faulty(text, "has a key that is not known: use " + Known.keys()
                    + ", node.labels.LABEL or engine.labels.LABEL");
        }
        if (known.get() == Known.ROLE && !isRole(value)) {
            return faulty(text, "asks for a role that no node has: use manager or worker");
        }
        if (known.get() == Known.IP && !NodeIp.isAddressOrRange(value)) {
            return faulty(text, "has no address: write one such as 10.0.0.5, or an IPv4 range such as 10.0.0.0/24");
        }
        return valid(known.get(), equal, value);
    }

    boolean met(Node node) {
        return attribute.of(node).map(attribute::normal).filter(actual -> attribute.matches(actual, value))
                .isPresent() == equal;
    }

    private static Parsed valid(Attribute attribute, boolean equal, String value) {
        return new Parsed.Valid(new Constraint(attribute, equal, attribute.normal(value)));
    }

    private static boolean isRole(String value) {
        return value.equalsIgnoreCase(Known.MANAGER) || value.equalsIgnoreCase(Known.WORKER);
    }

    private static Parsed faulty(String text, String why) {
        String shown = text.codePoints()
                .limit(LONGEST_SHOWN)
                .map(c -> Character.isISOControl(c) ? '?' : c)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        return new Parsed.Faulty('"' + shown + (shown.length() < text.length() ? "…" : "") + "\" " + why);
    }
}

package dev.mure.spec.placement;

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
    private static final int MAX_SHOWN_LENGTH = 80;

    /** The result of parsing a constraint. */
    sealed interface ParseResult {

        /**
         * The string is a constraint.
         *
         * @param warning a one-line message if the result is the same for every node
         */
        record Valid(Constraint constraint, Optional<String> warning) implements ParseResult {}

        /**
         * The string is well-formed, but no node satisfies it with either operator, as in Swarm.
         *
         * @param warning a one-line message
         */
        record Unsatisfiable(String warning) implements ParseResult {}

        /**
         * The string is not a valid constraint.
         *
         * @param reason a one-line message
         */
        record Invalid(String reason) implements ParseResult {}
    }

    /** A node attribute that a constraint can test. */
    sealed interface Attribute {

        Optional<String> valueFor(Node node);

        /** Normalizes a value for comparison. */
        default String normalize(String value) {
            return value.toLowerCase(Locale.ROOT);
        }

        /** Compares a node's value with a constraint's value; both are normalized. */
        default boolean matches(String actual, String expected) {
            return actual.equals(expected);
        }
    }

    private record NodeLabel(LabelKey key) implements Attribute {
        @Override
        public Optional<String> valueFor(Node node) {
            return key.valueOn(node);
        }
    }

    private enum BuiltIn implements Attribute {
        ID("node.id") {
            @Override
            String rawValue(Node node) {
                return node.getId();
            }
        },
        HOSTNAME("node.hostname") {
            @Override
            String rawValue(Node node) {
                return node.getName();
            }
        },
        IP("node.ip") {
            @Override
            String rawValue(Node node) {
                return NodeIp.of(node);
            }

            @Override
            public boolean matches(String actual, String expected) {
                return NodeIp.matches(actual, expected);
            }
        },
        ROLE("node.role") {
            @Override
            String rawValue(Node node) {
                return node.hasManager() ? MANAGER : WORKER;
            }
        },
        OS("node.platform.os") {
            @Override
            String rawValue(Node node) {
                return node.getDescription().getOs();
            }
        },
        ARCHITECTURE("node.platform.arch") {
            @Override
            String rawValue(Node node) {
                return node.getDescription().getArchitecture();
            }

            @Override
            public String normalize(String value) {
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

        BuiltIn(String key) {
            this.key = key;
        }

        /** Returns the attribute's value; an empty string if the node has not reported it. */
        abstract String rawValue(Node node);

        @Override
        public Optional<String> valueFor(Node node) {
            return Optional.of(rawValue(node)).filter(text -> !text.isEmpty());
        }

        static Optional<BuiltIn> forKey(String key) {
            return Arrays.stream(values()).filter(attribute -> attribute.key.equalsIgnoreCase(key)).findFirst();
        }

        static String keys() {
            return Arrays.stream(values()).map(attribute -> attribute.key).collect(Collectors.joining(", "));
        }
    }

    /** Parses {@code KEY==VALUE} or {@code KEY!=VALUE}, ignoring whitespace around the key and value. */
    static ParseResult parse(String text) {
        for (String operator : OPERATORS) {
            int index = text.indexOf(operator);
            if (index >= 0) {
                return parse(text, text.substring(0, index).strip(), operator.equals("=="),
                        text.substring(index + operator.length()).strip());
            }
        }
        return invalid(text, "has neither == nor !=: write KEY==VALUE or KEY!=VALUE, for example node.labels.zone==a");
    }

    private static ParseResult parse(String text, String key, boolean equal, String value) {
        if (!KEY.matcher(key).matches()) {
            return invalid(text, "has no valid key: write KEY==VALUE or KEY!=VALUE, for example node.labels.zone==a");
        }
        if (!VALUE.matcher(value).matches()) {
            return invalid(text, value.isEmpty()
                    ? "has no value: write one after the operator"
                    : "has a value that can't be compared: use letters, digits, spaces and : - _ . * ( ) ? + [ ] \\"
                            + " ^ $ | /");
        }
        Optional<LabelKey> label = LabelKey.parse(key);
        if (label.isPresent()) {
            return valid(new NodeLabel(label.get()), equal, value);
        }
        Optional<BuiltIn> builtIn = BuiltIn.forKey(key);
        if (builtIn.isEmpty()) {
            return new ParseResult.Unsatisfiable(describe(text, "has an unknown key, so no node matches: use "
                    + BuiltIn.keys() + ", node.labels.LABEL or engine.labels.LABEL"));
        }
        if (builtIn.get() == BuiltIn.ROLE && !isRole(value)) {
            return new ParseResult.Valid(new Constraint(BuiltIn.ROLE, equal, value),
                    Optional.of(describe(text, "has an unknown role, so " + (equal ? "no" : "every")
                            + " node matches: use manager or worker")));
        }
        if (builtIn.get() == BuiltIn.IP && !NodeIp.isAddressOrRange(value)) {
            return new ParseResult.Unsatisfiable(describe(text, "has no address, so no node matches: write one such as"
                    + " 10.0.0.5, or an IPv4 range such as 10.0.0.0/24"));
        }
        return valid(builtIn.get(), equal, value);
    }

    boolean isMetBy(Node node) {
        return attribute.valueFor(node).map(attribute::normalize).filter(actual -> attribute.matches(actual, value))
                .isPresent() == equal;
    }

    private static ParseResult valid(Attribute attribute, boolean equal, String value) {
        return new ParseResult.Valid(new Constraint(attribute, equal, attribute.normalize(value)), Optional.empty());
    }

    private static boolean isRole(String value) {
        return value.equalsIgnoreCase(BuiltIn.MANAGER) || value.equalsIgnoreCase(BuiltIn.WORKER);
    }

    private static ParseResult invalid(String text, String reason) {
        return new ParseResult.Invalid(describe(text, reason));
    }

    private static String describe(String text, String reason) {
        String shown = text.codePoints()
                .limit(MAX_SHOWN_LENGTH)
                .map(c -> Character.isISOControl(c) ? '?' : c)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        return '"' + shown + (shown.length() < text.length() ? "…" : "") + "\" " + reason;
    }
}

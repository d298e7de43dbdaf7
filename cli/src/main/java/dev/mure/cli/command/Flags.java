package dev.mure.cli.command;

import com.google.protobuf.Timestamp;
import dev.mure.cli.format.PointInTime;
import dev.mure.cli.process.CliUsageException;
import dev.mure.docker.text.ByteSize;
import dev.mure.docker.text.CpuAmount;
import dev.mure.docker.text.InvalidTextException;
import dev.mure.docker.text.ShareText;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Share;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The parsed flags and arguments of one invocation. The error for a malformed value names the flag, the value and the
 * expected format.
 */
public final class Flags {
    /** The usage error for a malformed value. */
    public static final class InvalidValue extends CliUsageException {
        private final String value;
        private final String expected;

        private InvalidValue(String name, String value, String expected) {
            super("invalid value \"" + value + "\" for " + name + ": expected " + expected);
            this.value = value;
            this.expected = expected;
        }

        public String value() {
            return value;
        }

        public String expected() {
            return expected;
        }
    }

    /** The flags that are present, by their longest names. A value is a Boolean, a String or a list of strings. */
    private final Map<String, Object> given = new HashMap<>();
    private final List<String> arguments;

    public Flags(ParseResult parsed) {
        this(parsed.matchedPositionalValue(0, List.<String>of()));
        for (OptionSpec option : parsed.matchedOptions()) {
            given.put(option.longestName(), option.getValue());
        }
    }

    private Flags(@Nullable List<String> arguments) {
        this.arguments = arguments == null ? List.of() : arguments;
    }

    /** Returns flags whose values do not come from a command line. A boolean is {@code true} or {@code false}. */
    public static Flags of(Map<OptionSpec, List<String>> values) {
        Flags flags = new Flags(List.of());
        values.forEach((option, texts) -> {
            Object last = option.typeInfo().isBoolean() ? Boolean.valueOf(texts.getLast()) : texts.getLast();
            flags.given.put(option.longestName(), option.isMultiValue() ? texts : last);
        });
        return flags;
    }

    Flags with(String name) {
        Flags extended = new Flags(arguments);
        extended.given.putAll(given);
        extended.given.put(name, true);
        return extended;
    }

    /** Returns true if the flag is present. */
    public boolean has(String name) {
        return given.containsKey(name);
    }

    /** Returns true if any flag other than these is present. */
    public boolean hasOtherThan(String... names) {
        return !List.of(names).containsAll(given.keySet());
    }

    /** Returns the value of a boolean flag; false if it is absent. */
    public boolean isSet(String name) {
        return given.get(name) instanceof Boolean value && value;
    }

    /** Returns the flag's last value; null if the flag is absent. */
    public @Nullable String value(String name) {
        return (String) given.get(name);
    }

    /** Returns all values of the flag, in order. */
    public List<String> values(String name) {
        return given.get(name) instanceof List<?> values ? values.stream().map(String.class::cast).toList() : List.of();
    }

    /** Parses a flag, which must be present, as a duration. */
    public Duration duration(String name) {
        return duration(name, requiredValue(name));
    }

    public static Duration duration(String name, String text) {
        try {
            return GoDuration.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalid(name, text, GoDuration.EXPECTED);
        }
    }

    /** Parses a flag, which must be present, as a point in time. */
    public Timestamp time(String name, Instant now) {
        String text = requiredValue(name);
        try {
            Instant time = PointInTime.parse(text, now, ZoneId.systemDefault());
            return ProtoTime.toTimestamp(time);
        } catch (IllegalArgumentException e) {
            throw invalid(name, text, PointInTime.EXPECTED);
        }
    }

    /** Parses a flag, which must be present, as an integer from 0 to {@code max}. */
    public int count(String name, int max) {
        return count(name, requiredValue(name), max);
    }

    /** Parses an integer from 0 to {@code max}. */
    public static int count(String name, String text, int max) {
        String expected =
                max == Integer.MAX_VALUE ? "a whole number, 0 or more" : "a whole number from 0 to " + max;
        try {
            int value = Integer.parseInt(text);
            if (value >= 0 && value <= max) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw invalid(name, text, expected);
        }
        throw invalid(name, text, expected);
    }

    /** Parses a flag, which must be present, as a number or a percentage of slots. */
    public Share share(String name) {
        return share(name, requiredValue(name));
    }

    /** Parses a non-negative number or a percentage of slots. */
    public static Share share(String name, String text) {
        try {
            return ShareText.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalid(name, text, ShareText.EXPECTED);
        }
    }

    /** Parses a flag, which must be present, as a number of bytes. */
    public long bytes(String name) {
        String text = requiredValue(name);
        try {
            return ByteSize.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalid(name, text, ByteSize.EXPECTED);
        }
    }

    /** Parses a flag, which must be present, as a number of CPUs, and returns it in billionths of a CPU. */
    public long nanoCpus(String name) {
        String text = requiredValue(name);
        try {
            return CpuAmount.parse(text);
        } catch (IllegalArgumentException e) {
            throw invalid(name, text, CpuAmount.EXPECTED);
        }
    }

    /** Parses a flag, which must be present, as a positive integer with no upper bound of its own. */
    public long positiveNumber(String name) {
        return positiveNumber(name, requiredValue(name));
    }

    /** Parses a positive integer. */
    public static long positiveNumber(String name, String text) {
        String expected = "a whole number, 1 or more";
        try {
            long value = Long.parseLong(text);
            if (value >= 1) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw invalid(name, text, expected);
        }
        throw invalid(name, text, expected);
    }

    /** Parses a flag, which must be present, as a ratio from 0 to 1. */
    public float ratio(String name) {
        String text = requiredValue(name);
        try {
            float value = Float.parseFloat(text);
            if (value >= 0 && value <= 1) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw invalid(name, text, "a number from 0 to 1");
        }
        throw invalid(name, text, "a number from 0 to 1");
    }

    /** Creates the usage error for an invalid flag value. */
    public static CliUsageException invalid(String name, String value, String expected) {
        return new InvalidValue(name, value, expected);
    }

    /** Parses a flag's value with a generic parser, and converts its failure to a usage error that names the flag. */
    public static <T> T parse(String name, String value, Function<String, T> parser) {
        try {
            return parser.apply(value);
        } catch (InvalidTextException e) {
            throw invalid(name, value, e.expected());
        }
    }

    /** Returns the positional arguments. */
    public List<String> arguments() {
        return arguments;
    }

    /**
     * Returns the argument of a command that takes exactly one.
     *
     * @param label the argument's name in help
     */
    public String onlyArgument(String label) {
        if (requireArguments(label).size() > 1) {
            throw new CliUsageException("unexpected argument \"" + arguments.get(1) + "\": expected only one " + label);
        }
        return arguments.getFirst();
    }

    /** Returns the arguments of a command that needs at least one. */
    public List<String> requireArguments(String label) {
        if (arguments.isEmpty()) {
            throw new CliUsageException("missing argument: " + label);
        }
        return arguments;
    }

    /** Throws a usage error if there are positional arguments. */
    public void requireNoArguments() {
        if (!arguments.isEmpty()) {
            throw new CliUsageException("unexpected argument \"" + arguments.getFirst() + "\"");
        }
    }

    private String requiredValue(String name) {
        String text = value(name);
        if (text == null) {
            throw new IllegalArgumentException("name: " + name + " (expected: a flag that was given)");
        }
        return text;
    }
}

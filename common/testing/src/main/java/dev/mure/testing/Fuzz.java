package dev.mure.testing;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Feeds a parser valid inputs with random mutations. The parser may accept an input or reject it with a declared
 * exception. Any other exception, and a slow run, fails with the command that repeats it. The valid inputs run first
 * and are not timed, because they load and initialize the parser's classes.
 *
 * <p>{@code -Dmure.fuzz.runs=N} sets the number of inputs, and {@code -Dmure.seed=N} selects other ones.
 */
public final class Fuzz {

    /** The parser under test. */
    public interface Parser<T> {
        void parse(T input) throws Exception;
    }

    private static final int RUNS = Integer.getInteger("mure.fuzz.runs", 200);
    private static final long SEED = Long.getLong("mure.seed", 1);
    /** Maximum CPU time of the calling thread for one input. Unlike elapsed time, it does not grow on a busy host. */
    private static final Duration MAX_CPU_TIME = Duration.ofSeconds(5);
    /** Maximum elapsed time for one input, which catches a parser that blocks or works on other threads. */
    private static final Duration MAX_ELAPSED_TIME = Duration.ofMinutes(1);
    private static final int MAX_SHOWN_LENGTH = 2_000;

    private final Set<Class<? extends Exception>> allowedExceptions;
    private final LongSupplier cpuNanos;
    private final LongSupplier nanoTime;

    Fuzz(Set<Class<? extends Exception>> allowedExceptions, LongSupplier cpuNanos, LongSupplier nanoTime) {
        this.allowedExceptions = allowedExceptions;
        this.cpuNanos = cpuNanos;
        this.nanoTime = nanoTime;
    }

    /** Creates a fuzzer that allows the parser to throw these exceptions and their subclasses. */
    @SafeVarargs
    public static Fuzz allowing(Class<? extends Exception>... allowedExceptions) {
        Set<Class<? extends Exception>> types = new HashSet<>();
        for (Class<? extends Exception> exceptionType : allowedExceptions) {
            types.add(exceptionType);
        }
        return new Fuzz(Set.copyOf(types), ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime,
                System::nanoTime);
    }

    /** Returns the number of inputs that a test generates. */
    public static int runs() {
        return RUNS;
    }

    /** Returns the seeded random source for the given run. */
    public static Random random(int run) {
        return new Random(SEED * 1_000_003 + run);
    }

    /** Feeds the parser the valid strings unchanged, then mutated. */
    public void fuzzStrings(List<String> validInputs, Parser<String> parser) {
        fuzzStrings(validInputs, RUNS, parser);
    }

    /** Feeds the parser the valid strings unchanged, then the given number of mutations. */
    public void fuzzStrings(List<String> validInputs, int runs, Parser<String> parser) {
        for (String text : validInputs) {
            feed(parser, text, -1);
        }
        for (int run = 0; run < runs; run++) {
            feedTimed(parser, new InputMutator(random(run)).mutateString(validInputs), run);
        }
    }

    /** Feeds the parser the valid byte arrays unchanged, then mutated. */
    public void fuzzBytes(List<byte[]> validInputs, Parser<byte[]> parser) {
        fuzzBytes(validInputs, RUNS, parser);
    }

    /** Feeds the parser the valid byte arrays unchanged, then the given number of mutations. */
    public void fuzzBytes(List<byte[]> validInputs, int runs, Parser<byte[]> parser) {
        for (byte[] bytes : validInputs) {
            feed(parser, bytes, -1);
        }
        for (int run = 0; run < runs; run++) {
            feedTimed(parser, new InputMutator(random(run)).mutateBytes(validInputs), run);
        }
    }

    private <T> void feedTimed(Parser<T> parser, T input, int run) {
        long startCpuNanos = cpuNanos.getAsLong();
        long startNanos = nanoTime.getAsLong();
        feed(parser, input, run);
        Duration cpuTime = Duration.ofNanos(cpuNanos.getAsLong() - startCpuNanos);
        Duration elapsed = Duration.ofNanos(nanoTime.getAsLong() - startNanos);
        if (cpuTime.compareTo(MAX_CPU_TIME) > 0 || elapsed.compareTo(MAX_ELAPSED_TIME) > 0) {
            throw new AssertionError(
                    describe(run) + ": took " + elapsed + " (CPU time " + cpuTime + ") for " + describe(input));
        }
    }

    private <T> void feed(Parser<T> parser, T input, int run) {
        try {
            parser.parse(input);
        } catch (Throwable e) {
            if (allowedExceptions.stream().noneMatch(exceptionType -> exceptionType.isInstance(e))) {
                throw new AssertionError(describe(run) + ": " + e + " for " + describe(input), e);
            }
        }
    }

    private static String describe(int run) {
        return "run " + run + " of 'mvn test -Dgroups=random -Dmure.seed=" + SEED + " -Dmure.fuzz.runs=" + RUNS + "'";
    }

    private static String describe(Object input) {
        String text = input instanceof byte[] bytes
                ? bytes.length + " bytes " + Base64.getEncoder().encodeToString(bytes)
                : new String(((String) input).getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
        return text.length() > MAX_SHOWN_LENGTH
                ? text.substring(0, MAX_SHOWN_LENGTH) + "… (" + text.length() + " characters)"
                : text;
    }
}

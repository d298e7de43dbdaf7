package dev.mure.fuzz;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Feeds a parser valid inputs with random mutations. The parser may accept an input or reject it with a declared
 * exception. Any other exception, and a slow run, fails with the command that repeats it.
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
    /** Maximum time for one input, generous enough for a busy host. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_SHOWN_LENGTH = 2_000;

    private final Set<Class<? extends Exception>> allowedExceptions;

    private Fuzz(Set<Class<? extends Exception>> allowedExceptions) {
        this.allowedExceptions = allowedExceptions;
    }

    /** Creates a fuzzer that allows the parser to throw these exceptions and their subclasses. */
    @SafeVarargs
    public static Fuzz allowing(Class<? extends Exception>... allowedExceptions) {
        Set<Class<? extends Exception>> types = new HashSet<>();
        for (Class<? extends Exception> exceptionType : allowedExceptions) {
            types.add(exceptionType);
        }
        return new Fuzz(Set.copyOf(types));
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
            feed(parser, new InputMutator(random(run)).mutateString(validInputs), run);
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
            feed(parser, new InputMutator(random(run)).mutateBytes(validInputs), run);
        }
    }

    private <T> void feed(Parser<T> parser, T input, int run) {
        long startNanos = System.nanoTime();
        try {
            parser.parse(input);
        } catch (Throwable e) {
            if (allowedExceptions.stream().noneMatch(exceptionType -> exceptionType.isInstance(e))) {
                throw new AssertionError(describe(run) + ": " + e + " for " + describe(input), e);
            }
        }
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        if (elapsed.compareTo(TIMEOUT) > 0) {
            throw new AssertionError(describe(run) + ": took " + elapsed + " for " + describe(input));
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

package dev.mure.cli.process;

/** Generates request ids. */
@FunctionalInterface
public interface RandomIds {
    /** Returns a globally unique id. */
    String next();

    /** Generates random UUIDs (122 random bits). */
    RandomIds UUIDS = new RandomIds() {
        @Override
        public String next() {
            return java.util.UUID.randomUUID().toString();
        }
    };
}

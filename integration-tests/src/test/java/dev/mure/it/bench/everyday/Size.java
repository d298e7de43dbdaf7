package dev.mure.it.bench.everyday;

/** The sizes at which each operation runs. */
enum Size {
    USUAL(1), LARGE(10);

    private final int factor;

    Size(int factor) {
        this.factor = factor;
    }

    /** Returns the amount for this size, given the usual one. */
    int of(int usual) {
        return usual * factor;
    }
}

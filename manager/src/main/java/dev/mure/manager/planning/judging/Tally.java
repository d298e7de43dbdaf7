package dev.mure.manager.planning.judging;

/**
 * A number of requests or responses, split by revision.
 *
 * @param ofNew the number for the new revision
 * @param ofAll the number for all revisions, including the new one
 */
record Tally(long ofNew, long ofAll) {

    static final Tally ZERO = new Tally(0, 0);

    static Tally of(long ofNew, long ofOld) {
        return new Tally(ofNew, ofNew + ofOld);
    }

    long ofOld() {
        return ofAll - ofNew;
    }

    Tally plus(Tally other) {
        return new Tally(ofNew + other.ofNew, ofAll + other.ofAll);
    }

    boolean includesBothRevisions() {
        return ofNew > 0 && ofNew < ofAll;
    }
}

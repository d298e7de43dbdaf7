package dev.mure.manager.planning.judging;

/**
 * Counts the intervals in which the new revision failed most of its requests while the old ones were working.
 *
 * @param oldFailing true if the old revisions failed most requests in the last interval in which they had any
 */
record LoneFailures(int intervals, boolean oldFailing) {

    static final LoneFailures NONE = new LoneFailures(0, false);

    LoneFailures after(Tally requests, Tally errors) {
        boolean shared = requests.ofOld() == 0 ? oldFailing : 2 * errors.ofOld() > requests.ofOld();
        boolean alone = !shared && 2 * errors.ofNew() > requests.ofNew();
        return new LoneFailures(intervals + (alone ? 1 : 0), shared);
    }
}

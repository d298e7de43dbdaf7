package dev.mure.manager.replication.raft.random;

/** The rules that the test checks. */
enum Rule {
    /** A term has at most one leader. */
    ONE_LEADER_PER_TERM(true),
    /** A member votes for at most one candidate per term, including itself. */
    ONE_VOTE_PER_TERM(false),
    /** A member never both acknowledges an entry and votes for a later candidate that lacks it. */
    VOTE_RESPECTS_ACKNOWLEDGEMENTS(false),
    /** A member acknowledges only entries that its disk has synced. */
    SYNC_BEFORE_ACKNOWLEDGEMENT(false),
    /** A restarted member has the term and the entries that it has confirmed to others. */
    RESTART_KEEPS_PROMISES(false),
    /** A member's configuration is the one at its applied index, or a later one. */
    CONFIGURATION_IS_CURRENT(false),
    /** A member whose disk is full applies no configuration that it has not stored. */
    CONFIGURATION_IS_STORED(false),
    /** All members have the same state at the same index. */
    SAME_STATE(true),
    /** A leader starts with every write that was confirmed in an earlier term. */
    NO_LOST_WRITE(true),
    /** No member finds its log damaged, even briefly: no fault here loses a synced entry. */
    NO_DAMAGED_LOG(false),
    /** Every member can restart, and only a member that is removed, or whose disk has failed, exits. */
    NO_FATAL_ERROR(true),
    /** A healed cluster commits writes, completes its membership change, and converges. */
    PROGRESS(true),
    /** The test's own threads throw nothing. */
    NO_EXCEPTION(true);

    private final boolean endsRound;

    Rule(boolean endsRound) {
        this.endsRound = endsRound;
    }

    /** True if a violation makes the cluster's further behavior meaningless. */
    boolean endsRound() {
        return endsRound;
    }
}

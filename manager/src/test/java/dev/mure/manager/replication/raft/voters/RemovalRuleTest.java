package dev.mure.manager.replication.raft.voters;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemovalRuleTest {

    private static final String QUORUM_LOSS =
            "can't remove member from the raft: this would result in a loss of quorum";

    /**
     * Columns: the voters and the responsive voters, one letter each; the voter to remove; the expected rejection.
     * {@code a} is the leader.
     */
    @ParameterizedTest
    @CsvSource(nullValues = "-", value = {
        "a,     a,     a, attempting to demote the last manager of the swarm",
        "ab,    ab,    b, -",
        "ab,    a,     b, -",
        "abc,   abc,   b, -",
        "abc,   ac,    b, -",
        "abc,   ab,    b, " + QUORUM_LOSS + " (1 of the 2 other managers answers)",
        "abcd,  abc,   d, -",
        "abcd,  abd,   b, -",
        "abcd,  abc,   b, -",
        "abcd,  ab,    b, " + QUORUM_LOSS + " (1 of the 3 other managers answers)",
        "abcde, abc,   d, -",
        "abcde, abc,   b, " + QUORUM_LOSS + " (2 of the 4 other managers answer)",
        "abcde, abcd,  b, -"
    })
    void theRemainingVotersMustHaveAQuorum(String voters, String responsive, String removed,
            @Nullable String expectedRejection) {
        assertThat(rejection(voters, responsive, removed))
                .isEqualTo(expectedRejection == null ? "" : expectedRejection);
    }

    private static String rejection(String voters, String responsive, String removed) {
        Set<Voter> all = letters(voters).map(peer -> new Voter(peer, "h:1")).collect(Collectors.toSet());
        return RemovalRule.check(new Voters(all, Set.of(), 1), removed, responsive::contains).orElse("");
    }

    private static Stream<String> letters(String ids) {
        return ids.chars().mapToObj(Character::toString);
    }
}

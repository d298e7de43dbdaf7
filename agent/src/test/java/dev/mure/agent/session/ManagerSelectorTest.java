package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManagerSelectorTest {

    @Test
    void triesEveryManagerOncePerRound() {
        ManagerSelector selector = new ManagerSelector(List.of("a:1"), List.of("b:1", "c:1"), new Random(1));
        for (int round = 0; round < 10; round++) {
            assertThat(nextRound(selector)).containsExactlyInAnyOrder("a:1", "b:1", "c:1");
        }
    }

    @Test
    void agentsDoNotAllTryTheSameManagerFirst() {
        Set<String> first = new HashSet<>();
        for (int seed = 0; seed < 100; seed++) {
            first.add(new ManagerSelector(List.of("a:1", "b:1", "c:1"), List.of(), new Random(seed)).next());
        }
        assertThat(first).hasSize(3);
    }

    @Test
    void triesTheLastConnectedManagerFirst() {
        for (int seed = 0; seed < 20; seed++) {
            ManagerSelector selector = new ManagerSelector(List.of("a:1", "b:1", "c:1"), List.of(), new Random(seed));
            selector.next();
            selector.onConnected("b:1");
            assertThat(nextRound(selector).getFirst()).isEqualTo("b:1");
        }
    }

    @Test
    void triesALostManagerLast() {
        for (int seed = 0; seed < 20; seed++) {
            ManagerSelector selector = new ManagerSelector(List.of("a:1", "b:1", "c:1"), List.of(), new Random(seed));
            selector.onConnected("b:1");
            selector.onDisconnected("b:1");
            assertThat(nextRound(selector)).hasSize(3).last().isEqualTo("b:1");
        }
    }

    @Test
    void discoveredManagersReplaceOlderOnesButNotConfiguredOnes() {
        ManagerSelector selector = new ManagerSelector(List.of("a:1"), List.of("b:1"), new Random(1));
        selector.next();
        selector.update(List.of("c:1"));
        assertThat(selector.size()).isEqualTo(2);
        nextRound(selector);
        assertThat(nextRound(selector)).containsExactlyInAnyOrder("a:1", "c:1");
    }

    @Test
    void requiresAtLeastOneManager() {
        assertThatIllegalArgumentException().isThrownBy(() -> new ManagerSelector(List.of(), List.of(), new Random(1)));
    }

    private static List<String> nextRound(ManagerSelector selector) {
        List<String> round = new ArrayList<>();
        for (int i = 0; i < selector.size(); i++) {
            round.add(selector.next());
        }
        return round;
    }
}

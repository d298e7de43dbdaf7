package dev.mure.manager.state.history;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Timestamps;
import dev.mure.v1.StateDifference;
import dev.mure.v1.StateSample;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateComparisonTest {

    private static final String BUILD = "1.3.0-SNAPSHOT.2500";

    /**
     * A comparison has one character for each of the managers 1, 2, 3 …: a letter is its digest, {@code -} no response,
     * {@code <} an earlier log index, and {@code v} another build. The last two have digests of their own.
     */
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(delimiter = '|', textBlock = """
            equal                              | aaa aaa         | none
            seen once                          | aab             | suspected 12/3 since 0
            gone at the next comparison        | aab aaa         | none
            seen twice                         | aab aab         | confirmed 12/3 since 0
            seen twice while the state changes | aaa aab ccd     | confirmed 12/3 since 1
            the first is the minority          | baa baa         | confirmed 23/1 since 0
            two managers                       | ab ab           | confirmed 1/2 since 0
            all different                      | abc abc         | confirmed 1/2/3 since 0
            a minority of two states           | aabca aabca     | confirmed 125/3/4 since 0
            other managers differ next time    | aab- -aab       | suspected 23/4 since 1
            lagging                            | aa< aa<         | none
            no two at one index                | a<- a<-         | none
            another build                      | aav aav         | none
            only one of this build             | avv avv         | none
            two of this build                  | abv abv         | confirmed 1/2 since 0
            absence does not confirm           | aab aa-         | suspected 12/3 since 0
            absence does not end a suspicion   | aab aa- aab     | confirmed 12/3 since 0
            absence does not end a report      | aab aab aa- --- | confirmed 12/3 since 0
            absence does not shrink a majority | aab aab a-b     | confirmed 12/3 since 0
            a third manager decides            | a-b a-b aab     | confirmed 12/3 since 0
            repaired                           | aab aab aaa     | none
            repaired while another is absent   | aab aab a-a     | none
            one of two is repaired             | abc abc aac     | confirmed 12/3 since 0
            """)
    void reportsOnlyADifferenceThatPersists(String name, String comparisons, String expected) {
        assertThat(describe(run(comparisons))).as(name).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            aab aab | 1 2 3 4 | confirmed 12/3 since 0
            aab aab | 1 2     | none
            aab aab | 1 2 4   | none
            aab aab | 2 3     | confirmed 2/3 since 0
            abc abc | 1 3     | confirmed 1/3 since 0
            abc abc | 1       | none
            """)
    void formerManagersDoNotCount(String comparisons, String managers, String expected) {
        assertThat(describe(StateComparison.among(run(comparisons).orElseThrow(), Set.of(managers.split(" ", -1)))))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1.2.0, 1.2.0, true", "1.2.0, 1.2.1, false", "1.3.0-SNAPSHOT.2500, 1.3.0-SNAPSHOT.2500, true",
        "1.3.0-SNAPSHOT.2500, 1.3.0-SNAPSHOT.2501, false", "1.3.0-SNAPSHOT, 1.3.0-SNAPSHOT, false", "'', '', false"})
    void aBuildIsKnownByItsReleaseOrNumber(String version, String other, boolean same) {
        assertThat(StateComparison.isSameBuild(version, other)).isEqualTo(same);
    }

    private static Optional<StateDifference> run(String comparisons) {
        Optional<StateDifference> known = Optional.empty();
        int time = 0;
        for (String comparison : comparisons.split(" ", -1)) {
            known = StateComparison.of(BUILD, samples(comparison)).update(known, Timestamps.fromSeconds(time++));
        }
        return known;
    }

    private static List<StateSample> samples(String comparison) {
        List<StateSample> samples = new ArrayList<>();
        for (int i = 0; i < comparison.length(); i++) {
            char digest = comparison.charAt(i);
            if (digest != '-') {
                samples.add(StateSample.newBuilder().setRaftPeerId(Integer.toString(i + 1))
                        .setMureVersion(digest == 'v' ? "1.2.0" : BUILD).setLogIndex(digest == '<' ? 99 : 100)
                        .setStateDigest(ByteString.copyFromUtf8(digest == 'v' ? "v" + i : String.valueOf(digest)))
                        .build());
            }
        }
        return samples.reversed();
    }

    private static String describe(Optional<StateDifference> difference) {
        return difference.map(found -> (found.getConfirmed() ? "confirmed " : "suspected ")
                + found.getGroupsList().stream().map(group -> String.join("", group.getRaftPeerIdsList()))
                        .collect(joining("/"))
                + " since " + found.getSince().getSeconds()).orElse("none");
    }
}

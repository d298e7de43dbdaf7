package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.v1.Difference;
import dev.mure.v1.Release;
import dev.mure.v1.ReleaseChange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReleaseTextTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            digest: "sha256:0123456789abcdef"                                      | app
            digest: "sha256:0123456789abcdef" pushed: true                         | app 0123456789ab
            digest: "sha256:01" pushed: true commit {id: "fedcba9876"}             | app 01 git:fedcba9
            digest: "sha256:01" pushed: true commit {id: "fedcba9876" dirty: true} | app 01 git:fedcba9-dirty
            digest: "sha256:01" message: "Fix it"                                  | app 01 "Fix it"
            message: "Fix it"                                                      | app "Fix it"
            """)
    void addsTheKnownPartsToAnImageName(String release, String expected) throws TextFormat.ParseException {
        assertThat(ReleaseText.withImage("app", TextFormat.parse(release, Release.class))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"task.container.pushed_image, 0123456789ab", "image_digest, 0123456789ab",
        "task.container.env.SUM, sha256:0123456789abcdef"})
    void shortensOnlyTheDigestsOfImagesInADifference(String field, String expected) {
        assertThat(SpecDifference
                .format(Difference.newBuilder().setField(field).setAfter("sha256:0123456789abcdef").build()))
                .isEqualTo(SettingNames.of(field) + ": (none) -> " + expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            before {digest: "sha256:a"} after {digest: "sha256:b"}                           |
            before {digest: "sha256:a"} after {digest: "sha256:b" message: "Two"}            | a -> b "Two"
            before {digest: "sha256:a" pushed: true} after {digest: "sha256:a" pushed: true} | a
            before {message: "One"} after {}                                                 | "One" -> (none)
            after {digest: "sha256:b" pushed: true}                                          | b
            """)
    void formatsAChangeOnlyIfAReleaseIsNamed(String change, String expected) throws TextFormat.ParseException {
        assertThat(ReleaseText.format(TextFormat.parse(change, ReleaseChange.class)).orElse(null)).isEqualTo(expected);
    }
}

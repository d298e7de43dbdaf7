package dev.mure.docker.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.mure.v1.Share;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShareTextTest {

    @ParameterizedTest
    @ValueSource(strings = {"0", "3", "100000", "0%", "25%", "100%"})
    void parsesAndPrintsNumbersAndPercentages(String text) {
        assertThat(ShareText.format(ShareText.parse(text))).isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "%", "-1", "+1", "1.5", "101%", "-1%", "ten", "9999999999"})
    void rejectsInvalidInput(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> ShareText.parse(text));
    }

    @Test
    void printsLists() {
        assertThat(ShareText.format(List.of(ShareText.parse("1"), ShareText.parse("25%")))).isEqualTo("1,25%");
        assertThat(ShareText.format(List.of(Share.getDefaultInstance()))).isEqualTo("0");
    }
}

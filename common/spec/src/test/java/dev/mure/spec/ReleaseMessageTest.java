package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReleaseMessageTest {

    @ParameterizedTest
    @ValueSource(strings = {"", "Fix the checkout", "<b>\"{{.ID}}\" & 100%s</b>", "Größe, 修正, תיקון, 👩‍🚀"})
    void acceptsAnyPrintableText(String message) {
        assertThat(ReleaseMessage.findProblem(message)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, '\t', '\n', '\r', 0x1B, 0x7F, 0x9B, 0x2028, 0x2029, 0x202E, 0x2066})
    void namesAControlCharacterWithoutRepeatingIt(int character) {
        assertThat(ReleaseMessage.findProblem("a" + Character.toString(character) + "b"))
                .contains("message: must be one line without control characters, but has U+%04X".formatted(character));
    }

    @Test
    void limitsCharactersRatherThanBytes() {
        assertThat(ReleaseMessage.findProblem("🚀".repeat(200))).isEmpty();
        assertThat(ReleaseMessage.findProblem("a".repeat(201)))
                .contains("message: has 201 characters, and the limit is 200");
    }
}

package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReleaseMessageTest {

    @ParameterizedTest
    @ValueSource(strings = {"", "Fix the checkout", "<b>\"{{.ID}}\" & 100%s</b>", "Größe, 修正, תיקון, 👩‍🚀"})
    void acceptsAnyPrintableText(String message) {
        assertThatCode(() -> ReleaseMessage.check(message)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, '\t', '\n', '\r', 0x1B, 0x7F, 0x9B, 0x2028, 0x2029, 0x202E, 0x2066})
    void namesAControlCharacterWithoutRepeatingIt(int character) {
        assertThatThrownBy(() -> ReleaseMessage.check("a" + Character.toString(character) + "b"))
                .hasMessage("message: must be one line without control characters, but has U+%04X", character);
    }

    @Test
    void limitsCharactersRatherThanBytes() {
        assertThatCode(() -> ReleaseMessage.check("🚀".repeat(200))).doesNotThrowAnyException();
        assertThatThrownBy(() -> ReleaseMessage.check("a".repeat(201)))
                .hasMessage("message: has 201 characters, and the limit is 200");
    }
}

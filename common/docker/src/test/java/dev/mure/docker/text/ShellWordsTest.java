package dev.mure.docker.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import org.junit.jupiter.api.Test;

class ShellWordsTest {

    @Test
    void splitsLikeAShell() {
        assertThat(ShellWords.split("")).isEmpty();
        assertThat(ShellWords.split("  top  -b ")).containsExactly("top", "-b");
        assertThat(ShellWords.split("sh -c 'echo \"a b\"'")).containsExactly("sh", "-c", "echo \"a b\"");
        assertThat(ShellWords.split("a\\ b \"c\\\"d\\e\" '' x''y")).containsExactly("a b", "c\"d\\e", "",
                "xy");
    }

    @Test
    void rejectsAnUnterminatedQuoteOrEscape() {
        assertThatExceptionOfType(InvalidTextException.class).isThrownBy(() -> ShellWords.split("'a"))
                .withMessage("words as in a shell; a quote is not closed");
        assertThatExceptionOfType(InvalidTextException.class).isThrownBy(() -> ShellWords.split("a\\"));
    }
}

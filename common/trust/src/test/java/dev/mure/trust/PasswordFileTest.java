package dev.mure.trust;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PasswordFileTest {

    private static final String DIGEST = "a".repeat(53);

    private static Map<String, String> parse(String text) {
        return PasswordFile.parse(text.replace("DIGEST", DIGEST).replace("|", "\r\n").getBytes(UTF_8));
    }

    @Test
    void readsBcryptAndApr1() {
        String apr1 = "$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/";
        assertThat(parse("\uFEFF# staff|ann:$2y$05$DIGEST||bob:" + apr1 + "|"))
                .isEqualTo(Map.of("ann", "$2y$05$" + DIGEST, "bob", apr1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-UTF-16LE-BOM", "UTF-16LE", "UTF-16"})
    void namesUtf16AsTheCause(String charset) {
        byte[] content = ("ann:$2y$05$" + DIGEST + "\r\n").getBytes(Charset.forName(charset));

        assertThatThrownBy(() -> PasswordFile.parse(content)).hasMessageStartingWith("the file is in UTF-16");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            '',                                  the file has no user
            hunter2,                             line 1 is not USER:HASH
            |ann:hunter2,                        line 2 has neither a bcrypt nor an apr1 hash
            ann:$$2y$$05$$DIGEST,                line 1 has neither a bcrypt nor an apr1 hash
            ann:$2b$15$DIGEST,                   line 1 has a bcrypt cost outside of 4 to 14
            ann:$2a$04$DIGEST|ann:$2a$04$DIGEST, line 2 repeats a user
            """)
    void rejectsOtherContentWithoutQuotingIt(String text, String reason) {
        assertThatThrownBy(() -> parse(text)).hasMessage(reason + "; create the file with `htpasswd -B`");
    }
}

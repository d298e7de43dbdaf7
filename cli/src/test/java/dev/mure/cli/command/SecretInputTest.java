package dev.mure.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SecretInputTest {

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void readsALineWithAByteOrderMarkAndCrlf(String charset) throws IOException {
        byte[] saved = "\uFEFFMUREKEY-1-k\r\n".getBytes(Charset.forName(charset));

        assertThat(SecretInput.firstLine(new ByteArrayInputStream(saved))).isEqualTo("MUREKEY-1-k");
    }

    @Test
    void readsNoFurtherThanTheFirstLine() throws IOException {
        InputStream in = new ByteArrayInputStream("MUREKEY-1-k\nmore".getBytes(StandardCharsets.UTF_8));

        assertThat(SecretInput.firstLine(in)).isEqualTo("MUREKEY-1-k");
        assertThat(in.readAllBytes()).asString().isEqualTo("more");
    }
}

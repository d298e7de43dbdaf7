package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextFileTest {
    private static final String TEXT = "A=1\r\nB=größer 群れ\r\n";
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    @TempDir
    private Path directory;

    private Path writeFile(String text, Charset charset) throws IOException {
        return Files.write(directory.resolve("file"), text.getBytes(charset));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void detectsTheEncodingFromTheByteOrderMarkAndSkipsIt(String charset) throws IOException {
        assertThat(TextFile.read(writeFile(BYTE_ORDER_MARK + TEXT, Charset.forName(charset)))).isEqualTo(TEXT);
    }

    @Test
    void readsPlainText() throws IOException {
        assertThat(TextFile.read(writeFile(TEXT, StandardCharsets.UTF_8))).isEqualTo(TEXT);
        assertThat(TextFile.read(writeFile("", StandardCharsets.UTF_8))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "ISO-8859-1|line 2 is not in UTF-8: save the file as UTF-8",
        "windows-1252|line 2 is not in UTF-8: save the file as UTF-8",
        "UTF-16LE|line 1 has a NUL byte, as in UTF-16 without a byte order mark: save the file as UTF-8",
        "UTF-32LE|line 1 has a NUL byte, as in UTF-16 without a byte order mark: save the file as UTF-8"})
    void reportsTheLineWithInvalidEncoding(String charset, String message) throws IOException {
        Path file = writeFile("A=1\nB=größer\n", Charset.forName(charset));

        assertThatExceptionOfType(TextFile.NotTextException.class).isThrownBy(() -> TextFile.read(file))
                .withMessage(message);
    }

    @Test
    void countsLinesOfUtf16() throws IOException {
        Path file = writeFile(BYTE_ORDER_MARK + "A\nB\nC", StandardCharsets.UTF_16LE);
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));

        assertThatExceptionOfType(TextFile.NotTextException.class).isThrownBy(() -> TextFile.read(file))
                .withMessage("line 3 is not in UTF-16: save the file as UTF-8");
    }

    @Test
    void enforcesTheSizeLimit() throws IOException {
        Path file = writeFile("12345", StandardCharsets.UTF_8);

        assertThat(TextFile.read(file, 5)).isEqualTo("12345");
        assertThatExceptionOfType(TextFile.NotTextException.class).isThrownBy(() -> TextFile.read(file, 4))
                .withMessage("it has more than 4 bytes");
    }
}

package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class SampleStacksTest {
    static List<SampleStack> samples() throws IOException {
        return SampleStack.all();
    }

    @ParameterizedTest
    @MethodSource("samples")
    void matchesTheExpectationsInItsHeader(SampleStack sample) throws IOException {
        String specText = sample.specText();
        List<String> warnings = sample.load(true).warnings();

        assertThat(specText).contains(sample.directives("has"));
        assertThat(sample.directives("lacks")).noneMatch(specText::contains);
        assertThat(warnings).hasSameSizeAs(sample.directives("warns"))
                .allMatch(line -> line.matches("[\\w./-]+:\\d+: .+"));
        sample.directives("warns").forEach(expected -> assertThat(warnings).anyMatch(line -> line.contains(expected)));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void configIsEquivalentInAnyDirectory(SampleStack sample, @TempDir Path otherDirectory) throws IOException {
        ComposeProject reparsed =
                SampleStack.fromStdin(sample.load(true).config(), otherDirectory, Map.of("TOKEN", "open#sesame"));

        assertThat(reparsed.stack(SampleStack.STACK)).isEqualTo(sample.stack());
    }

    @ParameterizedTest
    @MethodSource("samples")
    void exportRoundTrips(SampleStack sample, @TempDir Path otherDirectory) throws IOException {
        StackSpec stack = sample.stack();
        String export = ComposeWriter.write(stack);
        StackSpec reparsed = SampleStack.fromStdin(export, otherDirectory, Map.of()).stack(SampleStack.STACK);

        assertThat(SampleStack.normalizedSpecs(reparsed)).isEqualTo(SampleStack.normalizedSpecs(stack));
        assertThat(reparsed.toBuilder().clearServices().build())
                .isEqualTo(stack.toBuilder().clearServices().clearSecrets().build());
        assertThat(export.contains("x-mure")).as(export)
                .isEqualTo(Set.of("x-mure.yml", "mounts.yml", "version-2.yml").contains(sample.name()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"CRLF", "CR", "UTF-8", "UTF-16LE", "UTF-16BE", "blank lines"})
    void isIndependentOfEncodingAndLineEndings(String encoding, @TempDir Path copy) throws IOException {
        try (Stream<Path> files = Files.walk(SampleStack.ROOT)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path target = copy.resolve(SampleStack.ROOT.relativize(file));
                Files.createDirectories(target.getParent());
                Files.write(target,
                        file.toString().matches(".*\\.(yml|env)")
                                ? encode(Files.readString(file), encoding)
                                : Files.readAllBytes(file));
            }
        }
        assertThat(samples()).hasSizeGreaterThanOrEqualTo(50);
        for (SampleStack sample : samples()) {
            assertThat(new SampleStack(copy, sample.directoryName(), sample.name()).specText())
                    .isEqualTo(sample.specText());
        }
    }

    private static byte[] encode(String text, String encoding) {
        return switch (encoding) {
            case "CRLF" -> text.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8);
            case "CR" -> text.replace('\n', '\r').getBytes(StandardCharsets.UTF_8);
            case "blank lines" -> ("\n \n" + text + "\n ").getBytes(StandardCharsets.UTF_8);
            default -> ('\uFEFF' + text.replace("\n", "\r\n")).getBytes(Charset.forName(encoding));
        };
    }
}

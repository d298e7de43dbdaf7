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

class SamplesTest {
    static List<SampleStack> samples() throws IOException {
        return SampleStack.all();
    }

    @ParameterizedTest
    @MethodSource("samples")
    void meansWhatItsFirstLinesSay(SampleStack sample) throws IOException {
        String meaning = sample.meaning();
        List<String> warnings = sample.load(true).warnings();

        assertThat(meaning).contains(sample.notes("has"));
        assertThat(sample.notes("lacks")).noneMatch(meaning::contains);
        assertThat(warnings).hasSameSizeAs(sample.notes("warns")).allMatch(line -> line.matches("[\\w./-]+:\\d+: .+"));
        sample.notes("warns").forEach(words -> assertThat(warnings).anyMatch(line -> line.contains(words)));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void itsConfigMeansTheSameAnywhere(SampleStack sample, @TempDir Path elsewhere) throws IOException {
        ComposeProject again = SampleStack.piped(sample.load(true).config(), elsewhere, Map.of("TOKEN", "open#sesame"));

        assertThat(again.stack(SampleStack.STACK)).isEqualTo(sample.stack());
    }

    @ParameterizedTest
    @MethodSource("samples")
    void itsExportChangesNothing(SampleStack sample, @TempDir Path elsewhere) throws IOException {
        StackSpec stack = sample.stack();
        String export = ComposeWriter.write(stack);
        StackSpec again = SampleStack.piped(export, elsewhere, Map.of()).stack(SampleStack.STACK);

        assertThat(SampleStack.specs(again)).isEqualTo(SampleStack.specs(stack));
        assertThat(again.toBuilder().clearServices().build())
                .isEqualTo(stack.toBuilder().clearServices().clearSecrets().build());
        assertThat(export.contains("x-mure")).as(export)
                .isEqualTo(Set.of("x-mure.yml", "mounts.yml", "version-2.yml").contains(sample.name()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"CRLF", "CR", "UTF-8", "UTF-16LE", "UTF-16BE", "blank lines"})
    void meansTheSameHoweverItWasSaved(String how, @TempDir Path copy) throws IOException {
        try (Stream<Path> files = Files.walk(SampleStack.ROOT)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path target = copy.resolve(SampleStack.ROOT.relativize(file));
                Files.createDirectories(target.getParent());
                Files.write(target,
                        file.toString().matches(".*\\.(yml|env)")
                                ? saved(Files.readString(file), how)
                                : Files.readAllBytes(file));
            }
        }
        assertThat(samples()).hasSizeGreaterThanOrEqualTo(50);
        for (SampleStack sample : samples()) {
            assertThat(new SampleStack(copy, sample.directoryName(), sample.name()).meaning())
                    .isEqualTo(sample.meaning());
        }
    }

    private static byte[] saved(String text, String how) {
        return switch (how) {
            case "CRLF" -> text.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8);
            case "CR" -> text.replace('\n', '\r').getBytes(StandardCharsets.UTF_8);
            case "blank lines" -> ("\n \n" + text + "\n ").getBytes(StandardCharsets.UTF_8);
            default -> ('\uFEFF' + text.replace("\n", "\r\n")).getBytes(Charset.forName(how));
        };
    }
}

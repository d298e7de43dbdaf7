package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.YamlReader;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.compose.yaml.YamlWriter;
import dev.mure.testing.Fuzz;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
@Tag("random")
class ComposeFuzzTest {
    private static final Fuzz FUZZ = Fuzz.allowing(ComposeException.class);

    @Test
    void acceptsOrRejectsMutatedFiles(@TempDir Path directory) throws IOException {
        FUZZ.fuzzStrings(sampleTexts(), yaml -> loadAndCheck(yaml, directory));
    }

    /**
     * Mutated text is rarely valid YAML. This test always generates valid YAML, by replacing random nodes with nodes
     * from other files.
     */
    @Test
    void acceptsOrRejectsAnyValueInAnyPosition(@TempDir Path directory) throws IOException {
        List<YamlValue> documents =
                sampleTexts().stream().map(text -> YamlReader.read("sample", text, new ExpansionBudget()).getFirst())
                        .toList();
        List<YamlValue> nodes = documents.stream().flatMap(ComposeFuzzTest::allNodes).toList();
        for (int run = 0; run < Fuzz.runs(); run++) {
            Random random = Fuzz.random(run);
            YamlValue document = documents.get(random.nextInt(documents.size()));
            String firstDocument = random.nextBoolean() ? YamlWriter.write(document) + "---\n" : "";
            FUZZ.fuzzStrings(List.of(firstDocument + YamlWriter.write(splice(document, nodes, random))), 0,
                    yaml -> loadAndCheck(yaml, directory));
        }
    }

    @Test
    void acceptsOrRejectsMutatedEnvFiles(@TempDir Path directory) throws IOException {
        FUZZ.fuzzBytes(List.of(Files.readAllBytes(SampleStack.ROOT.resolve("compose/.env")),
                Files.readAllBytes(SampleStack.ROOT.resolve("compose/parts/app.env"))), bytes -> {
                    Files.write(directory.resolve("app.env"), bytes);
                    loadAndCheck(
                            "services: {a: {image: a, env_file: app.env},"
                                    + " b: {image: b, env_file: [{path: app.env, format: raw}]}}",
                            directory);
                });
    }

    /** Checks that the config of an accepted file is accepted too, and is a fixed point of {@code config()}. */
    private static void loadAndCheck(String yaml, Path directory) {
        ComposeProject project = SampleStack.fromStdin(yaml, directory, SampleStack.SHELL);
        if (!yaml.contains("file")) {
            project.check();
        }
        String config = project.config();
        assertThatCode(() -> assertThat(SampleStack.fromStdin(config, directory, Map.of()).config()).isEqualTo(config))
                .doesNotThrowAnyException();
    }

    /** Omits samples that reference other files, because a mutated path could read any file on the host. */
    private static List<String> sampleTexts() throws IOException {
        List<String> sampleTexts = new ArrayList<>();
        for (SampleStack sample : SampleStack.all()) {
            sampleTexts.add(sample.text().replaceAll("(?m)^#.*\n", ""));
        }
        sampleTexts.removeIf(Pattern.compile("_file:|include:|extends:").asPredicate());
        return sampleTexts;
    }

    private static Stream<YamlValue> allNodes(YamlValue value) {
        return Stream.concat(Stream.of(value), value.children().stream().flatMap(ComposeFuzzTest::allNodes));
    }

    private static YamlValue splice(YamlValue value, List<YamlValue> nodes, Random random) {
        if (random.nextInt(20) == 0) {
            return nodes.get(random.nextInt(nodes.size()));
        }
        if (value.isMapping()) {
            return value.mapEntries((_, child) -> splice(child, nodes, random));
        }
        return value.isList() ? value.mapItems(child -> splice(child, nodes, random)) : value;
    }
}

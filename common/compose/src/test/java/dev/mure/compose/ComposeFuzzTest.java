package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.mure.fuzz.Fuzz;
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
    void takesOrRefusesSpoiltFiles(@TempDir Path directory) throws IOException {
        FUZZ.fuzzStrings(texts(), yaml -> read(yaml, directory));
    }

    /**
     * Mutated text is rarely valid YAML. This test always generates valid YAML, by replacing random nodes with nodes
     * from other files.
     */
    @Test
    void takesOrRefusesAnythingInAnyPlace(@TempDir Path directory) throws IOException {
        List<YamlValue> documents =
                texts().stream().map(text -> YamlReader.read("sample", text, new ExpansionBudget()).getFirst())
                        .toList();
        List<YamlValue> parts = documents.stream().flatMap(ComposeFuzzTest::parts).toList();
        for (int run = 0; run < Fuzz.runs(); run++) {
            Random random = Fuzz.random(run);
            YamlValue document = documents.get(random.nextInt(documents.size()));
            String earlier = random.nextBoolean() ? YamlWriter.write(document) + "---\n" : "";
            FUZZ.fuzzStrings(List.of(earlier + YamlWriter.write(mixed(document, parts, random))), 0,
                    yaml -> read(yaml, directory));
        }
    }

    @Test
    void takesOrRefusesSpoiltVariables(@TempDir Path directory) throws IOException {
        FUZZ.fuzzBytes(List.of(Files.readAllBytes(SampleStack.ROOT.resolve("compose/.env")),
                Files.readAllBytes(SampleStack.ROOT.resolve("docker/parts/app.env"))), bytes -> {
                    Files.write(directory.resolve("app.env"), bytes);
                    read("services: {a: {image: a, env_file: app.env}, b: {image: b, env_file: [path: app.env]}}",
                            directory);
                });
    }

    /** Checks that the config of an accepted file is accepted too, and is a fixed point of {@code config()}. */
    private static void read(String yaml, Path directory) {
        ComposeProject project = SampleStack.piped(yaml, directory, SampleStack.SHELL);
        if (!yaml.contains("file")) {
            project.check();
        }
        String config = project.config();
        assertThatCode(() -> assertThat(SampleStack.piped(config, directory, Map.of()).config()).isEqualTo(config))
                .doesNotThrowAnyException();
    }

    /** Omits samples that reference other files, because a mutated path could read any file on the host. */
    private static List<String> texts() throws IOException {
        List<String> texts = new ArrayList<>();
        for (SampleStack sample : SampleStack.all()) {
            texts.add(sample.text().replaceAll("(?m)^#.*\n", ""));
        }
        texts.removeIf(Pattern.compile("_file:|include:|extends:").asPredicate());
        return texts;
    }

    private static Stream<YamlValue> parts(YamlValue value) {
        return Stream.concat(Stream.of(value), value.children().stream().flatMap(ComposeFuzzTest::parts));
    }

    private static YamlValue mixed(YamlValue value, List<YamlValue> parts, Random random) {
        if (random.nextInt(20) == 0) {
            return parts.get(random.nextInt(parts.size()));
        }
        if (value.isMapping()) {
            return value.mapEntries((_, part) -> mixed(part, parts, random));
        }
        return value.isList() ? value.mapItems(part -> mixed(part, parts, random)) : value;
    }
}

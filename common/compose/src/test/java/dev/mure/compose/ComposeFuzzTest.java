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
    private static final Fuzz FUZZ = Fuzz.refusing(ComposeException.class);

    @Test
    void takesOrRefusesSpoiltFiles(@TempDir Path folder) throws IOException {
        FUZZ.texts(texts(), yaml -> read(yaml, folder));
    }

    /** Spoilt text is seldom YAML. Here it always is, with parts of other files in any place. */
    @Test
    void takesOrRefusesAnythingInAnyPlace(@TempDir Path folder) throws IOException {
        List<Value> documents =
                texts().stream().map(text -> YamlReader.read("sample", text, new Budget()).getFirst()).toList();
        List<Value> parts = documents.stream().flatMap(ComposeFuzzTest::parts).toList();
        for (int run = 0; run < Fuzz.runs(); run++) {
            Random random = Fuzz.random(run);
            Value document = documents.get(random.nextInt(documents.size()));
            String earlier = random.nextBoolean() ? YamlWriter.write(document) + "---\n" : "";
            FUZZ.texts(List.of(earlier + YamlWriter.write(mixed(document, parts, random))), 0,
                    yaml -> read(yaml, folder));
        }
    }

    @Test
    void takesOrRefusesSpoiltVariables(@TempDir Path folder) throws IOException {
        FUZZ.bytes(List.of(Files.readAllBytes(Sample.ROOT.resolve("compose/.env")),
                Files.readAllBytes(Sample.ROOT.resolve("docker/parts/app.env"))), bytes -> {
                    Files.write(folder.resolve("app.env"), bytes);
                    read("services: {a: {image: a, env_file: app.env}, b: {image: b, env_file: [path: app.env]}}",
                            folder);
                });
    }

    /** Of what is taken, the config is taken too, and is its own config. */
    private static void read(String yaml, Path folder) {
        ComposeProject project = Sample.piped(yaml, folder, Sample.SHELL);
        if (!yaml.contains("file")) {
            project.check();
        }
        String config = project.config();
        assertThatCode(() -> assertThat(Sample.piped(config, folder, Map.of()).config()).isEqualTo(config))
                .doesNotThrowAnyException();
    }

    /** Without those that name files: spoilt, they would have anything on the machine read. */
    private static List<String> texts() throws IOException {
        List<String> texts = new ArrayList<>();
        for (Sample sample : Sample.all()) {
            texts.add(sample.text().replaceAll("(?m)^#.*\n", ""));
        }
        texts.removeIf(Pattern.compile("_file:|include:|extends:").asPredicate());
        return texts;
    }

    private static Stream<Value> parts(Value value) {
        return Stream.concat(Stream.of(value), value.parts().stream().flatMap(ComposeFuzzTest::parts));
    }

    private static Value mixed(Value value, List<Value> parts, Random random) {
        if (random.nextInt(20) == 0) {
            return parts.get(random.nextInt(parts.size()));
        }
        if (value.isMapping()) {
            return value.mapEntries((_, part) -> mixed(part, parts, random));
        }
        return value.isList() ? value.mapItems(part -> mixed(part, parts, random)) : value;
    }
}

package dev.mure.cli.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.node.CommandResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the JSON Schema of {@code x-mure} and the manual's examples with Python's validator. */
class ExtensionSchemaTest {
    private static final String SCHEMA = "../docs/reference/x-mure.schema.json";
    /** Debian's interpreter, which finds Debian's libraries. */
    private static final String PYTHON = "/usr/bin/python3";
    private static final Pattern YAML_BLOCK = Pattern.compile("(?ms)^```yaml[^\\n]*\\n(.*?)^```");
    /** Prints the path of each error. */
    private static final String VALIDATOR = """
            import json, sys, yaml
            from jsonschema import Draft7Validator
            schema = json.load(open(sys.argv[1], 'rb'))
            Draft7Validator.check_schema(schema)
            yaml.SafeLoader.add_multi_constructor('!', lambda *_: None)
            for document in yaml.safe_load_all(open(sys.argv[2], 'rb')):
                for error in Draft7Validator(schema).iter_errors(document):
                    print(*error.path, sep='.')
            """;

    @TempDir
    Path directory;

    @BeforeAll
    static void assumeValidator() throws Exception {
        assumeTrue(new ProcessBuilder("env", PYTHON, "-c", "import jsonschema, yaml").start().waitFor() == 0,
                "not installed: python3-jsonschema, python3-yaml");
    }

    @Test
    void acceptsTheExamplesOfTheManual() throws Exception {
        List<String> examples = new ArrayList<>();
        for (Path page : DocsTest.handwrittenPages()) {
            YAML_BLOCK.matcher(Files.readString(page)).results().map(block -> block.group(1))
                    .filter(block -> block.contains("x-mure:")).forEach(examples::add);
        }

        assertThat(examples).isNotEmpty();
        assertThat(errors(String.join("---\n", examples))).isEmpty();
    }

    @Test
    void rejectsOnlyWhatMureRejects() throws Exception {
        assertThat(errors("""
                services:
                  typo: {x-mure: {helth-http: /up}}
                  list: {x-mure: {health-http: [/up]}}
                  flags: {x-mure: {domain: [a.test:80], health-tcp: 80, update-no-judge: "${OFF}", schedule: null}}
                  nested: {x-mure: {schedule: {cron: "@daily"}, task: {force_update: 1}, keep_order: true}}
                """)).containsExactlyInAnyOrder("services.typo.x-mure", "services.list.x-mure.health-http");
    }

    private List<String> errors(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("compose.yml"), yaml);
        CommandResult validator = CommandResult.run(
                new ProcessBuilder(PYTHON, "-c", VALIDATOR, SCHEMA, file.toString()).redirectErrorStream(true),
                Duration.ofMinutes(2));
        String output = validator.output();
        assertThat(validator.exitCode()).as(output).isZero();
        return output.lines().toList();
    }
}

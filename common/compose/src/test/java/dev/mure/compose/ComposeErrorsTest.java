package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ExpansionBudget;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ComposeErrorsTest {
    private static final String WEB = "services:\n  web:\n    image: web\n";

    private final Path directory;

    ComposeErrorsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            enviroment: {}                         | enviroment: unknown key: did you mean environment?
            Ports: []                              | Ports: unknown key: did you mean ports?
            replicas: 2                            | replicas: unknown key: it belongs under deploy
            deploy: {resources: {memory: 1G}}      | deploy.resources.memory: unknown key: it belongs under limits or reservations
            deploy: {update-config: {}}            | deploy.update-config: unknown key: did you mean update_config?
            logging: {level: 1}                    | logging.level: unknown key: use one of driver, options
            deploy: {x-mure: {}}                   | deploy.x-mure: unknown key
            x-mure: {update: {canery: 1}}          | x-mure.update.canery: unknown key: did you mean canary?
            image: other                           | image: is already defined in line 3
            deploy: {replicas: -1}                 | deploy.replicas: invalid value "-1": expected a whole number, 0 or more
            deploy: {mode: global, replicas: 2}    | deploy.mode: global means one task on each node
            deploy: {update_config: {order: up}}   | deploy.update_config.order: invalid value "up": expected one of stop-first, start-first, auto
            mem_limit: 1 gig                       | mem_limit: invalid value "1 gig": expected a size
            memswap_limit: 1g                      | memswap_limit: is memory and swap together
            cpus: 0,5                              | cpus: invalid value "0,5": expected a number of CPUs
            stop_grace_period: 1min                | stop_grace_period: invalid value "1min": expected a duration
            tty: "a\\e\\n"                         | tty: invalid value "a<U+001B><U+000A>": expected true or false
            pre_stop: [{user: root}]               | pre_stop: the command is missing
            pre_stop: [{comand: flush}]            | pre_stop.comand: unknown key: did you mean command?
            pre_stop: flush                        | pre_stop: expected
            restart: allways                       | restart: invalid value "allways": expected one of no, always
            ports: ["80:70000"]                    | ports: invalid value "80:70000"
            ports: [{published: 80}]               | ports.target: is missing
            ports: [{targt: 80}]                   | ports.targt: unknown key: did you mean target?
            ports: [{80: 80}]                      | ports.80: unknown key: use one of target, published
            ports: [{target: 1, mode: host, host_ip: "::1"}] | ports: host_ip and client_address_kept can't be used
            network_mode: service:vpn              | network_mode: a task cannot use another container's network, or a VPN there: delete the key
            network_mode: container:vpn            | network_mode: a task cannot use another container's network, or a VPN there: delete the key
            volumes_from: [db]                     | volumes_from: a task cannot use another container's mounts: delete the key
            userns_mode: auto                      | userns_mode: a task cannot choose its user namespace: delete the key
            volumes: ["/srv:/srv:ro,noexec"]       | volumes: noexec cannot be applied to this mount: delete the option
            volumes: ["/srv:/srv:nosuid"]          | volumes: nosuid cannot be applied to this mount: delete the option
            security_opt: [no-new-privilege]       | security_opt: cannot be applied: delete the option
            ports: [{target: 1, host_ip: 0.0.0.0, mode: host}] | ports: host_ip and client_address_kept can't be used with mode: host
            volumes: ["data:/data"]                | volumes: "data" is not declared: add it under the top-level key volumes
            volumes: ["conf/a:/a"]                 | volumes: invalid value "conf/a": expected the name of a volume, or a path that begins with ./
            volumes: ["/a:/a:readonly"]            | volumes: invalid value "/a:/a:readonly": expected ro, rw
            volumes: ['C:/a:/a']                   | volumes: invalid value "C:/a:/a": expected a path on the nodes
            volumes: [":/a"]                       | volumes: invalid value ":/a"
            networks: [back]                       | networks: "back" is not declared
            secrets: [key]                         | secrets: "key" is not declared
            depends_on: [wep]                      | depends_on: there is no service "wep": leave it out
            depends_on: [web]                      | depends_on: these services wait for each other: shop_web, shop_web
            extends: web                           | extends: is a circular reference
            extends: {service: a, file: none.yml}  | extends.file: no such file: none.yml
            env_file: none.env                     | env_file: no such file: none.env
            environment: A=1                       | environment: KEY=VALUE is an entry of a list: put each on a line of its own
            environment: {<<: [A=1]}               | environment: << merges only lines of KEY: VALUE, not lists
            volumes: {<<: [[/a], [/b]]}            | volumes: << merges only lines of KEY: VALUE, not lists
            environment: [<<: {A: 1}]              | environment: expected - KEY=VALUE, in quotes if it has ": " in it; or KEY: VALUE and << without
            user: ${WHO:?the owner}                | user: the variable WHO needs a value (the owner)
            hostname: {{.Node.ID}}                 | hostname: a value that begins with {{ needs quotes
            labels: &a {b: *a}                     | labels: contains an alias of itself
            """)
    void reportsLocationAndCause(String line, String message) {
        assertThat(errorMessage(WEB + "    " + line)).startsWith("standard input:4: services.web." + message);
    }

    @Test
    void rejectsInvalidFiles() throws IOException {
        Files.writeString(directory.resolve("a.yml"), "include: [a.yml]");
        Files.writeString(directory.resolve("b.yml"), WEB);
        Files.writeString(directory.resolve("c.yml"), WEB + "    user: c");
        Files.writeString(directory.resolve("latin.yml"), "\n# Grüße", StandardCharsets.ISO_8859_1);

        assertThat(errorMessage("")).startsWith("standard input: has no services");
        assertThat(errorMessage("```yaml\n" + WEB)).endsWith(":1: not valid YAML: remove the lines with ```");
        assertThat(errorMessage("name:\u00a0a\n" + WEB)).startsWith("standard input:1:").contains("no-break space");
        assertThat(errorMessage("service: {}")).endsWith("did you mean services?");
        assertThat(errorMessage("services:\n\tweb:"))
                .isEqualTo("standard input:2: not valid YAML: use spaces instead of the tab");
        assertThat(errorMessage(WEB + "   user: a"))
                .startsWith("standard input:4: not valid YAML at column 4: check the indentation");
        assertThat(errorMessage(WEB + "\u0007"))
                .startsWith("standard input:4: YAML does not allow the character U+0007");
        assertThat(errorMessage("services: {web: {build: .}}"))
                .contains("services.web: has no image: add --build to build one");
        assertThat(errorMessage(WEB + "    scale: 2\n    deploy: {replicas: 3}"))
                .contains("scale: conflicts with the value under deploy");
        assertThat(errorMessage(WEB + "    depends_on: [db]\n  db: {profiles: [local]}"))
                .endsWith("add --profile local");
        assertThat(errorMessage("include: [a.yml]")).startsWith("a.yml:1: include: is a circular reference");
        assertThat(errorMessage("include: [b.yml, c.yml]")).startsWith("c.yml:2: services.web: is also in b.yml:2");
        assertThat(errorMessage("include: [latin.yml]")).endsWith("line 2 is not in UTF-8: save the file as UTF-8");
    }

    @ParameterizedTest
    @ValueSource(strings = {"<<: *common\n      - B=2", "- B=2\n      <<: *common"})
    void explainsAMergeKeyBesideListEntries(String lines) {
        assertThat(errorMessage("x-common: &common [A=1]\n" + WEB + "    environment:\n      " + lines))
                .startsWith("standard input:7: not valid YAML: << merges only lines of KEY: VALUE, not lists");
    }

    @Test
    void suggestsOverrideForASecondSourceOfASecret() throws IOException {
        Files.writeString(directory.resolve("a.yml"), WEB + "secrets: {key: {file: a.yml}}");

        assertThat(errorMessage("include: [a.yml]\nsecrets: {key: {environment: TAG}}"))
                .endsWith("write !override after the name");
    }

    @ParameterizedTest
    @ValueSource(strings = {"    environment: [A=hunter2: b]", "    environment: {A=hunter2: b}",
        "    environment: A=hunter2",
        "    environment: {A: *hunter2}", "    environment: {A: !hunter2 }", "    environment: {A: \"hunter2}",
        "    environment: {A: '${hunter2'}", "    command: login 'hunter2", "secrets: {a: hunter2}",
        "secrets: {a: {content: hunter2}}", "secrets: {a: {environment: hunter2}}", "    env_file: broken.env"})
    void errorsDoNotLeakPasswords(String line) throws IOException {
        Files.writeString(directory.resolve("broken.env"), "A hunter2");

        assertThat(errorMessage(WEB + line)).doesNotContain("hunter2");
    }

    @Test
    void rejectsInputThatExpandsBeyondTheLimits() throws IOException {
        String limitMessage = "more than 200000 values or 32 MiB";
        assertThat(errorMessage("#".repeat(ExpansionBudget.MAX_FILE_BYTES + 1)))
                .endsWith("it has more than 8388608 bytes");
        assertThat(errorMessage("[".repeat(100_000))).contains("nested more than 50 levels deep");
        assertThat(errorMessage("name: " + "${A:-".repeat(100_000))).contains("nested more than 50 levels deep");
        assertThat(errorMessage("x-0: &a0 x\n" + lines(40, "x-NEXT: &aNEXT [*aTHIS, *aTHIS]"))).contains(limitMessage);
        assertThat(errorMessage("x-0: &a0 {}\n" + lines(20, "x-NEXT: &aNEXT {<<: [*aTHIS, *aTHIS]}")))
                .contains(limitMessage);
        assertThat(errorMessage(WEB + "    ports:\n" + lines(1000, "      - 1-65535"))).contains(limitMessage);
        assertThat(errorMessage("services:\n" + lines(1000, "  sTHIS: {extends: sNEXT}")))
                .contains("nested more than 50 levels deep");
        assertThat(
                errorMessage(WEB + "    volumes:\n" + lines(1000, "      - v:/THIS") + "volumes:\n  v:\n    labels:\n"
                        + lines(1000, "      aTHIS: b")))
                .contains(limitMessage);

        for (int i = 0; i <= 30; i++) {
            Files.writeString(directory.resolve(i + ".yml"),
                    i == 30 ? "" : "include: [%d.yml, %<d.yml]".formatted(i + 1));
        }
        assertThat(errorMessage("include: [0.yml]")).contains(limitMessage);

        Files.write(directory.resolve("large"), new byte[2 << 20]);
        assertThat(errorMessage(WEB + "configs: {a: {file: large}}")).contains("large is larger than 1 MiB");

        Files.writeString(directory.resolve(".env"), "A=a\n" + lines(60, "A=$A$A"));
        assertThat(errorMessage(WEB)).startsWith(".env:").contains(limitMessage);
    }

    @Test
    void parsesThousandsOfServicesWithAnAliasEach() {
        String yaml = "x-all: &all {image: web}\nservices:\n  s3000: *all\n"
                + lines(3000, "  sTHIS: {<<: *all, depends_on: [sNEXT]}");

        assertThat(SampleStack.fromStdin(yaml, directory, Map.of()).config().lines()
                .filter(line -> line.endsWith("image: web")))
                .hasSize(3001);
        assertThat(errorMessage(yaml).lines()).as("exceeds the managers' limit")
                .allMatch(line -> line.startsWith("standard input:2: services: "))
                .anyMatch(line -> line.contains("has 3001 elements"));
    }

    private static String lines(int count, String line) {
        return IntStream.range(0, count)
                .mapToObj(i -> line.replace("THIS", "" + i).replace("NEXT", "" + (i + 1)) + '\n')
                .collect(Collectors.joining());
    }

    private String errorMessage(String yaml) {
        return String.valueOf(assertThatExceptionOfType(ComposeException.class)
                .isThrownBy(() -> SampleStack.fromStdin(yaml, directory, Map.of()).stack(SampleStack.STACK)).actual()
                .getMessage());
    }
}

package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.compose.yaml.ComposeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the managers' spec validation as applied to compose files, without a cluster. */
class ComposeValidationTest {
    private static final String WEB = "services:\n  web:\n    image: web\n";

    private final Path directory;

    ComposeValidationTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            working_dir: app                               | working_dir: "app" must be an absolute path
            mem_limit: 1k                                  | mem_limit: invalid memory value 1024
            deploy: {resources: {limits: {memory: 1k}}}    | deploy.resources.limits.memory: invalid memory value 1024
            deploy: {replicas: 100001}                     | deploy.replicas: 100001 is too many
            deploy: {mode: replicated-job, replicas: 100001} | deploy.replicas: 100001 is too many
            deploy: {rollback_config: {max_failure_ratio: 2}} | deploy.rollback_config.max_failure_ratio: 2.0 cannot be
            deploy: {labels: {mure.only-at.1: lo}}         | deploy.labels.mure.only-at.1: "mure.only-at.1" is for a port
            healthcheck: {test: [CMD]}                     | healthcheck.test: CMD needs
            cap_add: [net_admn]                            | cap_add: "CAP_NET_ADMN" is not a capability
            ulimits: {files: 1}                            | ulimits.files: "files" is not a limit
            dns: dns.test                                  | dns: "dns.test" is not an IP address
            volumes: ["/a:b"]                              | volumes: the target "b" must be an absolute path
            tmpfs: [run]                                   | tmpfs: the target "run" must be an absolute path
            x-mure: {schedule: {cron: daily}}              | x-mure.schedule.cron: "daily" is not a cron expression
            x-mure: {schedule: {cron: "@reboot"}}          | x-mure.schedule.cron: @reboot is not supported: to run once on each node
            x-mure: {schedule: {cron: "@every 1h"}}        | x-mure.schedule.cron: "@every 1h" is not supported: write @hourly
            x-mure: {schedule: {cron: TZ=UTC 0 3 * * *}}   | x-mure.schedule.cron: a time zone in the expression is not supported: set schedule-timezone
            x-mure: {schedule: {cron: 0 3 * * *, time_zone: Mars}} | x-mure.schedule.time_zone: "Mars" is not a known time zone
            x-mure: {job_timeout: 1h}                      | x-mure.job_timeout: only a job can have a timeout: create it with deploy.mode
            x-mure: {job_timeout: 5ms, schedule: {cron: "@daily"}} | x-mure.job_timeout: must be at least 1s
            x-mure: {update: {canary_wait: 5s}}            | x-mure.update.canary_wait: there is no canary to wait for: give update-canary or update-shares as well
            x-mure: {update: {shares: [10%]}}              | x-mure.update.shares: only the requests to a domain
            deploy: {labels: {mure.domain.1: "*.a.com:80"}} | deploy.labels.mure.domain.1: label "mure.domain.1": a wildcard
            x-mure: {task: {container: {health: {probe: {http_path: up}}}}} | x-mure.task.container.health.probe.http_path: "up" is not a path
            """)
    void namesTheKeyInsteadOfTheFlag(String line, String message) {
        assertThat(errors(WEB + "    " + line)).singleElement().asString()
                .startsWith("standard input:4: services.web." + message);
    }

    @Test
    void rejectsWaitingForTheCompletionOfAScheduledJob() {
        assertThat(errors("""
                services:
                  web:
                    image: web
                    depends_on: {report: {condition: service_completed_successfully}}
                  report:
                    image: report
                    x-mure: {schedule: {cron: 17 3 * * *}}
                """)).singleElement().asString().contains("a deployment does not run a job with a schedule");
    }

    @Test
    void reportsAllErrorsTogetherInFileOrder() throws IOException {
        Files.writeString(directory.resolve("empty"), "");

        List<String> errors = errors("""
                services:
                  web:
                    image: Web
                    enviroment: {}
                    ports:
                      - 80:80
                      - 81:81
                    depends_on: [db]
                    deploy:
                      endpoint_mode: dnsrr
                      placement:
                        constraints:
                          - node.role=worker
                          - node.role==worker
                  db:
                    image: db
                    tty: maybe
                    ports:
                      - 81:80
                      - 82:81
                    depends_on: [web, cache]
                    volumes: [data:/a, logs:/b]
                    networks: [back]
                networks:
                  back:
                    ipam: {config: [subnet: 10.0.0.0/30]}
                secrets:
                  one: {file: empty}
                  two: {file: missing}
                """);

        List<String> expected = List.of("3: services.web.image: \"Web\" is not a valid repository/tag",
                "4: services.web.enviroment: unknown key",
                "6: services.web.ports: port 80: ingress needs a virtual IP; use endpoint_mode: vip",
                "13: services.web.deploy.placement.constraints: \"node.role=worker\" has neither",
                "17: services.db.tty: invalid value",
                "19: services.db.ports: port 81 is already in use by service STACK_web",
                "21: services.db.depends_on: there is no service \"cache\"",
                "21: services.db.depends_on: these services wait for each other: STACK_web, STACK_db, STACK_web",
                "22: services.db.volumes: \"data\" is not declared",
                "22: services.db.volumes: \"logs\" is not declared",
                "26: networks.back.ipam.config: 10.0.0.0/30 is too small",
                "28: secrets.one: secret STACK_one has 0 bytes",
                "29: secrets.two.file: no such file: missing");
        assertThat(errors).zipSatisfy(expected,
                (error, prefix) -> assertThat(error).startsWith("standard input:" + prefix));
    }

    @Test
    void reportsNoCascadingErrors() {
        assertThat(errors("services: {web: {imgae: web}}")).singleElement().asString().endsWith("did you mean image?");
        assertThat(errors(WEB + "    volumes: [data:/a]\n    tty: maybe\nvolumse: {data: {}}")).hasSize(2)
                .noneMatch(error -> error.contains("not declared"));
    }

    @Test
    void checksServicesAndNetworksAgainstEachOther() {
        assertThat(errors(WEB + "  Web: {image: web}")).singleElement().asString()
                .startsWith("standard input:4: services.Web: is defined twice");
        assertThat(errors(WEB + """
                    networks: [a, b]
                networks:
                  a: {ipam: {config: [subnet: 10.8.0.0/16]}}
                  b: {ipam: {config: [subnet: 10.8.0.0/18]}}
                """)).singleElement().asString()
                .startsWith("standard input:7: networks.b.ipam.config: 10.8.0.0/18 over");
    }

    @Test
    void validatesNamesTogetherWithTheStackName() {
        ComposeProject project =
                SampleStack.fromStdin("services: {" + "a".repeat(60) + ": {image: web}}", directory, Map.of());

        assertThat(project.stack("s").getServicesCount()).isEqualTo(1);
        assertThatExceptionOfType(ComposeException.class).isThrownBy(() -> project.stack("shop"))
                .withMessageContaining("at most 63 characters");
        assertThatExceptionOfType(ComposeException.class).isThrownBy(() -> project.stack("my shop"))
                .satisfies(e -> assertThat(e.lines()).singleElement().asString().startsWith("stack: \"my shop\""));
    }

    @Test
    void neverSuggestsTheServiceItself() {
        assertThat(errors(WEB + "    depends_on: [wep]")).singleElement().asString().endsWith("leave it out");
        assertThat(errors(WEB + "    extends: wep")).singleElement().asString()
                .endsWith("specify its location with file");
        assertThat(errors(WEB + "    depends_on: [web2]\n  wep1: {image: a}")).singleElement().asString()
                .endsWith("did you mean wep1?");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            networks: {default: {aliases: [tasks.a]}}      | hides the tasks
            networks: {default: {aliases: [STACK_db]}}     | is also the name of service STACK_db
            hostname: a b                                  | may fail to resolve it
            dns_opt: ["rotate timeout:1"]                  | counts as 2 values
            labels: {"": x}                                | empty key
            labels: ["=x"]                                 | empty key
            extra_hosts: ["*.a:10.0.0.1"]                  | may not resolve
            healthcheck: {test: [CMD-SHELL, ""]}           | always passes
            """)
    void acceptsWhatASwarmRunsWithAWarning(String line, String warning) {
        ComposeProject project =
                SampleStack.fromStdin(WEB + "    " + line + "\n  db: {image: db}", directory, Map.of());

        project.check();

        assertThat(project.warnings()).singleElement().asString().contains(warning);
    }

    @Test
    void warningsPointToTheKey() {
        ComposeProject project =
                SampleStack.fromStdin(WEB + "    deploy: {placement: {preferences: [spread: node.id]}}", directory,
                        Map.of());

        project.check();

        assertThat(project.warnings()).singleElement().asString()
                .startsWith("standard input:4: services.web.deploy.placement.preferences: spreading over \"node.id\"");
    }

    @Test
    void addsTheLocationToAManagersPortRejection() {
        ComposeProject project =
                SampleStack.fromStdin(WEB + "    ports:\n      - 80:80\n      - 81:80", directory, Map.of());

        assertThat(project.addLocation("shop", "service shop_web: publish: port 81 is already in use"))
                .isEqualTo("standard input:6: services.web.ports: port 81 is already in use");
    }

    @Test
    void parsesDotEnvCommentsAndEscapesLikeCompose() throws IOException {
        Files.writeString(directory.resolve(".env"), "A= #x\nB=a\t#b #c\nC=\"\\a\\b\\f\\v\\0101\\0\"\nD='\\0101'");
        ComposeProject project = SampleStack.fromStdin(WEB + "    environment: [A, B, C, D]", directory, Map.of());

        assertThat(project.stack("shop").getServices(0).getSpec().getTask().getContainer().getEnvList())
                .containsExactly("A=#x", "B=a\t#b", "C=\007\b\f\013A\\0", "D=\\0101");
        assertThat(project.warnings()).singleElement().asString().startsWith(".env:1: the text from # on");
    }

    private List<String> errors(String yaml) {
        return assertThatExceptionOfType(ComposeException.class)
                .isThrownBy(() -> SampleStack.fromStdin(yaml, directory, Map.of()).check()).actual().lines();
    }
}

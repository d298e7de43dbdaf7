package dev.mure.cli.command.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Screen;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.compose.ComposeProject;
import dev.mure.compose.ComposeWriter;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.BackupSetting;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackVolume;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the keys of a service's {@code x-mure} that are named after flags. */
class ExtensionTableTest {
    private static final CliEnvironment ENVIRONMENT = new CliEnvironment(InputStream.nullInputStream(), System.out,
            System.err, Map.of(), new FakeTime(), () -> "", Screen.NONE, InterruptHooks.NONE);
    private static final ExtensionTable SERVICES = ExtensionTable.all(ENVIRONMENT).getFirst();
    /** The flags of {@code service create} that are no settings of the service. */
    private static final List<String> NO_SETTINGS = List.of("--help", "--name", "--detach", "--quiet", "--message",
            "--with-registry-auth", "--no-resolve-image");
    private static final String EVERY_KEY = """
            services:
              web:
                image: web
                x-mure:
                  domain:
                    - a.test/api:80,tls=off,basic-auth=users
                    - www.test,redirect=a.test
                  health-http: /healthz:8080
                  health-host: a.test
                  max-unavailable: 25%
                  update-min-healthy: 10s
                  update-start-deadline: 1m0s
                  update-progress-deadline: 2m0s
                  update-canary-wait: 5m0s
                  update-shares:
                    - 10%
                    - 50%
                  update-no-judge: true
                  rollback-min-healthy: 1s
                  rollback-start-deadline: 2s
                  rollback-progress-deadline: 3s
                  drain-period: 45s
                  shutdown-delay: 0s
              db:
                image: db
                x-mure:
                  health-tcp: 5432
                  share-volumes: false
                  update-canary: 1
                  update-pause-after:
                    - 2
                    - 50%
                  primary-cmd: is-leader | grep -q yes
                  unhealthy-action: keep
                  volume-elsewhere: true
                  restart-max-delay: 1m0s
              report:
                image: report
                deploy:
                  mode: replicated-job
                  replicas: 4
                x-mure:
                  schedule: 17 3 * * *
                  schedule-timezone: Europe/Berlin
                  job-timeout: 30m0s
                  max-concurrent: 2
            secrets:
              users:
                external: true
            """;

    private final Path directory;

    ExtensionTableTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void everyFlagIsAKeyOrHasAComposeKey() {
        String help = CliRun.of(Map.of(), new FakeTime(), "service", "create", "--help").out();
        List<String> known = new ArrayList<>(NO_SETTINGS);
        known.addAll(SERVICES.fields().keySet());
        known.addAll(SERVICES.composeKeys().keySet());

        assertThat(
                Pattern.compile("(?m)^ {1,6}(?:-\\w, )?(--[a-z-]+)").matcher(help).results().map(flag -> flag.group(1)))
                .as("add a new flag to SpecFlags.fields").hasSizeGreaterThan(80).isSubsetOf(known);
    }

    @Test
    void everyKeyIsExportedAsItWasWritten() {
        assertThat(SERVICES.fields().keySet())
                .allSatisfy(flag -> assertThat(EVERY_KEY).contains(' ' + ExtensionTable.keyOf(flag) + ':'));

        StackSpec.Builder stored = read(EVERY_KEY).toBuilder();
        stored.getServicesBuilderList().forEach(service -> service.setSpec(SpecDefaults.complete(service.getSpec())));

        assertThat(export(stored.build())).isEqualTo(EVERY_KEY);
    }

    @Test
    void exportsTheNestedFormOnlyWhereNoKeyFits() {
        StackSpec stack = read(web("x-mure: {name: other, task: {force_update: 2, restart: {max_delay: 7s}}}"))
                .toBuilder().clearSecrets().build();

        assertThat(export(stack)).contains("name: other", "force_update: 2", "restart-max-delay: 7s")
                .doesNotContain("max_delay");
        assertThat(read(export(stack))).isEqualTo(stack);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            health-http: /up                       | task: {container: {health: {probe: {http_path: /up}}}}
            health-tcp: "${PORT}"                  | task: {container: {health: {probe: {port: 8080}}}}
            health-tcp: 8080, health-http: ""      | task: {container: {health: {probe: {port: 8080}}}}
            schedule: 17 3 * * *, job-timeout: 90  | schedule: {cron: 17 3 * * *}, job_timeout: 1m30s
            schedule: {cron: "@daily"}, schedule-timezone: UTC | schedule: {cron: "@daily", time_zone: UTC}
            schedule: none, domain: null           | keep_order: false
            max-unavailable: 1_000                 | max_unavailable: 1000
            volume-elsewhere: yes                  | task: {placement: {volumes_elsewhere: true}}
            share-volumes: yes                     | share_volumes: true
            share-volumes: /a                      | shared_targets: [/a]
            share-volumes: [false, /a, /b]         | share_volumes: false, shared_targets: [/a, /b]
            update-canary: 10%, update-canary-wait: 1.5 | update: {canary: 10%, canary_wait: 1500ms}
            update-pause-after: "1, 50%"           | update: {pause_after: [1, 50%]}
            update-pause-after: [1, 50%]           | update: {pause_after: [1, 50%]}
            domain: "a.test:80,basic-auth=users"   | endpoint: {domains: [{name: a.test, target: 80, basic_auth: shop_users, tls: auto, protocol: http}]}
            """)
    void meansTheSameAsTheNestedForm(String keys, String nested) {
        assertThat(spec(web("x-mure: {" + keys + "}"))).isEqualTo(spec(web("x-mure: {" + nested + "}")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            domain: a.test:80, drain-period: 1s    | domain: [b.test:80]       | domain: b.test:80, drain-period: 1s
            domain: a.test:80                      | domain: !reset null       | domain: []
            endpoint: {domains: [a.test:80]}       | domain: b.test:80         | domain: b.test:80
            drain-period: 1s                       | endpoint: {drain_period: 2s} | drain-period: 2s
            health-http: /up, health-host: a.test  | health-tcp: 80            | health-tcp: 80
            health-http: /up, health-host: a.test  | health-http: /ok          | health-http: /ok, health-host: a.test
            health-http: /up, health-host: a.test  | health-host: ""           | health-http: /up
            task: {container: {health: {probe: {http_path: /up, http_host: a.test}}}} | health-http: /ok | health-http: /ok, health-host: a.test
            schedule: {cron: "@daily", time_zone: UTC} | schedule: "@hourly"   | schedule: "@hourly", schedule-timezone: UTC
            schedule: {cron: "@daily", time_zone: UTC} | schedule-timezone: CET | schedule: "@daily", schedule-timezone: CET
            schedule: "@daily"                     | schedule: {time_zone: UTC} | schedule: "@daily", schedule-timezone: UTC
            schedule: "@daily", schedule-timezone: UTC | schedule: none        | schedule: none
            """)
    void theLaterValueWinsInEitherForm(String earlier, String later, String merged) {
        ServiceSpec expected = spec(web("x-mure: {" + merged + "}"));

        assertThat(spec(web("x-mure: {" + earlier + "}") + "---\n" + web("x-mure: {" + later + "}")))
                .isEqualTo(expected);
        assertThat(spec("""
                services:
                  web: {extends: base, profiles: !reset null, x-mure: {%s}}
                  base: {image: web, profiles: [unused], x-mure: {%s}}
                """.formatted(later, earlier))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            x-mure: {helth-http: /up}              | x-mure.helth-http: unknown key: did you mean health-http?
            x-mure: {health_http: /up}             | x-mure.health_http: unknown key: did you mean health-http?
            x-mure: {--domain: a.test:80}          | x-mure.--domain: unknown key: did you mean domain?
            x-mure: {update-delay: 5s}             | x-mure.update-delay: unknown key: use the Compose key deploy.update_config.delay, outside x-mure
            x-mure: {publish: 80}                  | x-mure.publish: unknown key: use the Compose key ports, outside x-mure
            x-mure: {limit-memory: 1G}             | x-mure.limit-memory: unknown key: use the Compose key deploy.resources.limits.memory, outside
            x-mure: {domain: a.test:80,tls=off}    | x-mure.tls=off: unknown key: if it is part of the value before it, put that value in quotes
            domain: a.test:80                      | domain: unknown key: it belongs under x-mure
            x-mure: {domain: a.test}               | x-mure.domain: invalid value "a.test": expected NAME[/PATH]:PORT
            x-mure: {domain: {name: a.test}}       | x-mure.domain: expected a value as --domain takes it
            x-mure: {domain: [a.test:80, header=A: b]} | x-mure.domain: expected a value as --domain takes it, not KEY: VALUE: put it in quotes
            x-mure: {health-http: [/a, /b]}        | x-mure.health-http: expected one value, not a list
            x-mure: {health-http: up, health-host: a} | x-mure.health-http: invalid value "up": expected a path
            x-mure: {health-http: /, health-host: a b} | x-mure.health-host: "a b" is not
            x-mure: {health-host: a.test}          | x-mure.health-host: health-host can only be used with an HTTP probe: add health-http
            x-mure: {health-http: /, health-tcp: 1} | x-mure.health-tcp: health-http conflicts with health-tcp
            x-mure: {volume-elsewhere: maybe}      | x-mure.volume-elsewhere: invalid value "maybe": expected true or false
            x-mure: {share-volumes: a/b}           | x-mure.share-volumes: invalid value "a/b": expected true or false, or targets
            x-mure: {schedule: daily}              | x-mure.schedule: "daily" is not a cron expression
            x-mure: {schedule: "@daily", schedule-timezone: Mars} | x-mure.schedule-timezone: "Mars" is not a known time zone
            x-mure: {job-timeout: 1h}              | x-mure.job-timeout: job-timeout can only be used with replicated-job or global-job mode
            x-mure: {schedule: "@daily", update-canary: 1} | x-mure.update-canary: jobs may not have an update config
            x-mure: {update-canary-wait: 5s}       | x-mure.update-canary-wait: there is no canary to wait for: give update-canary or update-shares
            x-mure: {drain-period: 1s, endpoint: {drain_period: 2s}} | x-mure.drain-period: conflicts with x-mure.endpoint.drain_period at standard input:4: keep one
            x-mure: {health-tcp: 80};healthcheck: {test: check}   | x-mure.health-tcp: conflicts with healthcheck.test at standard input:5: keep one
            x-mure: {health-http: /};healthcheck: {disable: true} | x-mure.health-http: conflicts with healthcheck.disable at standard input:5: keep one
            """)
    void reportsOneLineWithFileLineAndKey(String lines, String message) {
        assertThat(errors(web(lines.replace(";", "\n    ")))).singleElement().asString()
                .startsWith("standard input:4: services.web." + message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            b.test        | invalid value "b.test"
            "*.B.test:80" | a wildcard certificate cannot be ordered automatically: add tls=internal
            A.test:81     | a.test is given twice
            """)
    void reportsADomainAtItsOwnLine(String entry, String message) {
        assertThat(errors(
                web("x-mure:\n      domain:\n        - a.test:80\n        - " + entry + "\n        - z.test:80")))
                .singleElement().asString().startsWith("standard input:7: services.web.x-mure.domain: ")
                .contains(message);
    }

    @Test
    void aVolumeTakesTheBackupFlagsAndIsExportedWithThem() {
        StackSpec stack = read("""
                services:
                  db: {image: db, volumes: ["data:/data"]}
                volumes:
                  data:
                    x-mure:
                      backup-schedule: "@hourly"
                      backup-to: [cluster, "s3=https://s3.test/b/,credentials=key,password=outside"]
                      backup-keep: last=2,weekly=4
                      backup-max-pause: 30
                      backup-before: dump > /data/$$HOSTNAME
                  other: {external: true, x-mure: {backup-schedule: "@daily"}}
                  plain:
                secrets: {key: {environment: PORT}}
                """);
        assertThat(stack.getVolumesList()).extracting(StackVolume::getName).containsExactly("other", "shop_data");
        BackupPolicy policy = stack.getVolumes(1).getBackupPolicy();
        assertThat(BackupSetting.TO.format(policy)).containsExactly("cluster",
                "s3=https://s3.test/b,credentials=shop_key,password=outside");
        assertThat(policy.getBeforeList()).containsExactly("/bin/sh", "-c", "dump > /data/$HOSTNAME");
        assertThat(policy.getMaxPause().getSeconds()).isEqualTo(30);
        StackSpec.Builder stored = stack.toBuilder();
        stored.getVolumesBuilderList()
                .forEach(volume -> volume.setBackupPolicy(BackupPolicies.complete(volume.getBackupPolicy())));
        StackSpec exported = read(export(stored.build()));
        assertThat(exported.getVolumes(1)).isEqualTo(stack.getVolumes(1));
        assertThat(exported.getVolumes(0).getName()).isEqualTo("other");
        assertThat(exported.getServices(0).getSpec().getTask().getContainer().getMountsList())
                .isEqualTo(stack.getServices(0).getSpec().getTask().getContainer().getMountsList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            x-mure: {backup-schedule: hourly}                          | .backup-schedule: "hourly" is not a cron expression
            x-mure: {backup-shedule: "@daily"}                         | .backup-shedule: unknown key: did you mean
            x-mure: {backup-keep: last=0}                              | .backup-keep: keep at least one snapshot
            x-mure: {backup-to: s3}                                    | .backup-to: write cluster, or s3=URL
            name: "d-{{.Task.Slot}}", x-mure: {backup-to: cluster}     | : volume "d-{{.Task.Slot}}" is a template
            driver_opts: {type: nfs}, x-mure: {backup-to: cluster}     | : a volume with a driver or driver_opts
            """)
    void reportsAWrongBackupPolicyAtItsKey(String keys, String message) {
        assertThat(errors("services: {db: {image: db}}\nvolumes:\n  data: {" + keys + "}\n")).singleElement()
                .asString().startsWith("standard input:3: volumes.data.x-mure" + message);
    }

    private static String web(String lines) {
        return "services:\n  web:\n    image: web\n    " + lines + "\nsecrets: {users: {environment: PORT}}\n";
    }

    private StackSpec read(String yaml) {
        return ComposeProject.load(
                new ComposeProject.Input(Optional.empty(), List.of("-"),
                        new ByteArrayInputStream(yaml.getBytes(StandardCharsets.UTF_8)),
                        Map.of("PORT", "8080"), directory, List.of(), List.of(), true),
                ExtensionTable.flagKeys(ENVIRONMENT)).stack("shop");
    }

    private ServiceSpec spec(String yaml) {
        return read(yaml).getServices(0).getSpec();
    }

    private List<String> errors(String yaml) {
        return catchThrowableOfType(ComposeException.class, () -> read(yaml)).lines();
    }

    private static String export(StackSpec stack) {
        return ComposeWriter.write(stack, ExtensionTable.flagKeys(ENVIRONMENT));
    }
}

package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.features.FeatureLevel;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecDifference;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the flags for domains, share stages and health probes. */
class DomainFlagsTest extends TestWithManager {

    private static final String SHARES = "--domain a.test:80 --update-shares 10% --update-canary-wait 1m";
    private static final String LABELS =
            "-l mure.domain.1=a.test:80 -l mure.update-shares=10% -l mure.update-canary-wait=1m";

    @BeforeEach
    void stubManager() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .addManagers(ManagerStatus.newBuilder().setLeader(true).setFeatureLevel(FeatureLevel.CURRENT))
                .build());
        manager.respond("CreateService", CreateServiceResponse.getDefaultInstance());
        manager.respond("UpdateService", UpdateServiceResponse.getDefaultInstance());
    }

    private CliRun run(String line) {
        return mure(line.replace("SHARES", SHARES).replace("LABELS", LABELS).split(" +", -1));
    }

    /** Creates the service {@code n}, and returns its spec as it would be stored. Later reads get the first one. */
    private ServiceSpec create(String flags) throws IOException {
        assertThat(run("service create -d --name n " + flags + " img:1").err()).isEmpty();
        ServiceSpec stored =
                SpecDefaults
                        .complete(CreateServiceRequest.parseFrom(manager.bodies("CreateService").getLast()).getSpec());
        manager.respond("GetService",
                GetServiceResponse.newBuilder().setService(ServiceView.newBuilder().setId("id").setSpec(stored))
                        .build());
        return stored;
    }

    private ServiceSpec update(String flags) throws IOException {
        assertThat(run("service update -d " + flags + " n")).isEqualTo(new CliRun(ExitCode.OK, "n\n", ""));
        return SpecDefaults
                .complete(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getSpec());
    }

    @Test
    void createSetsTheFields() throws IOException {
        assertThat(create("SHARES --update-no-judge --drain-period 0s --health-http /up:81 --health-host h"))
                .isEqualTo(SpecDefaults.complete(TextFormat.parse("""
                        name: 'n' task { container { image: 'img:1' health { probe { port: 81 http_path: '/up'
                                                                                     http_host: 'h' } } } }
                        endpoint { drain_period {} domains { name: 'a.test' target: 80 } }
                        update { shares { percent: 10 } canary_wait { seconds: 60 } no_judge: true }""",
                        ServiceSpec.class)));
    }

    @ParameterizedTest(name = "{0}, then {1}")
    @CsvSource(delimiter = '|', textBlock = """
            --domain a.test:80,sticky | --domain-add A.test:81        | --domain a.test:81
            --domain a.test:80,allow=10.1.0.0/16,basic-auth=pw | --domain-add a.test:81,compress | --domain a.test:81,compress,allow=10.1.0.0/16,basic-auth=pw
            --domain a.test:80,allow=10.1.0.0/16,basic-auth=pw | --domain-rm a.test --domain-add a.test:81 | --domain a.test:81,allow=10.1.0.0/16,basic-auth=pw
            --domain a.test:80,allow=10.1.0.0/16,basic-auth=pw | --domain-add a.test:80,allow=10.2.0.0/16 | --domain a.test:80,allow=10.2.0.0/16,basic-auth=pw
            --domain a.test:80,allow=10.1.0.0/16,basic-auth=pw | --domain-add a.test:80,allow=none | --domain a.test:80,basic-auth=pw
            --domain a.test:80,allow=10.1.0.0/16,basic-auth=pw | --domain-add a.test:80,basic-auth=none | --domain a.test:80,allow=10.1.0.0/16
            -l mure.domain.1=a.test:80,basic-auth=pw | --label-rm mure.domain.1 --domain-add a.test:81 | --domain a.test:81,basic-auth=pw
            --domain a.test:80        | --domain-add a.test/api:81    | --domain a.test/api:81 --domain a.test:80
            --domain a.test:80 --domain a.test/api:81 | --domain-rm A.test/api/ | --domain a.test:80
            --domain a.test:80 --domain a.test/api:81 | --domain-rm a.test:80   | --domain a.test/api:81
            --domain a.test:80        | --domain-rm a.test            | ''
            SHARES                    | --update-shares=              | --domain a.test:80
            SHARES                    | --update-canary 0 --replicas 2 | SHARES --replicas 2
            SHARES                    | --update-shares= --update-canary 1 | --domain a.test:80 --update-canary 1 --update-canary-wait 1m
            --update-no-judge         | --update-no-judge=false       | ''
            LABELS                    | --update-canary 0 --replicas 2 | LABELS --replicas 2
            LABELS | --label-rm mure.domain.1 --label-rm mure.update-shares --label-rm mure.update-canary-wait | ''
            -l mure.domain.1=a.test:80 | --label-add mure.domain.1=b.test:81 | -l mure.domain.1=b.test:81
            -l mure.domain.1=a.test:80 | --label-rm mure.domain.1 --domain-add a.test:81 | --domain a.test:81
            -l mure.volume-elsewhere=true | --label-rm mure.volume-elsewhere | ''
            -l mure.volume-elsewhere=true | --replicas 2              | -l mure.volume-elsewhere=true --replicas 2
            --share-volumes           | --share-volumes=/a,/b         | --share-volumes=/a,/b
            --share-volumes=false,/a  | --share-volumes --replicas 2  | --share-volumes=true --replicas 2
            --share-volumes=/a        | --share-volumes=              | ''
            --health-cmd true --health-retries 5 | --health-tcp 81    | --health-tcp 81 --health-retries 5
            --health-http /up:81      | --health-tcp 82               | --health-tcp 82
            --health-http /up:81 -p 8080:82 | --health-http /a:b      | --health-http /a:b:82 -p 8080:82
            --health-http /up:81      | --health-host a.test          | --health-http /up:81 --health-host a.test
            --health-http /up --health-host a.test | --health-http /b | --health-http /b --health-host a.test
            --health-http /up --health-host a.test | --health-host=   | --health-http /up
            --health-http /up --health-host a.test | --health-tcp 82  | --health-tcp 82
            --health-http /up         | --health-cmd true             | --health-cmd true
            --health-http /up         | --health-retries 5            | --health-http /up:80 --health-retries 5
            --health-http /up         | --health-cmd=                 | ''
            --health-http /up         | --no-healthcheck              | --no-healthcheck
            --no-healthcheck          | --health-http /up             | --health-http /up
            """)
    void anUpdateEqualsAnotherCreate(String created, String updated, String expected) throws IOException {
        create(created);

        assertThat(update(updated)).isEqualTo(create(expected));
    }

    @Test
    void anUpdateThatChangesNothingIsNotSent() throws IOException {
        create("LABELS --domain b.test:80");

        assertThat(run("service update -d --domain-add B.test:80 --domain-rm c.test n").err())
                .contains("--domain-rm c.test removes nothing: there is only a.test, b.test");
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --domain-rm a.test          | --domain-rm: a.test comes from a label: add --label-rm mure.domain.1
            --domain-add a.test:81      | --domain-add: a.test comes from a label: add --label-rm mure.domain.1
            --update-shares=            | add --label-rm mure.update-shares
            --update-canary-wait 0s     | add --label-rm mure.update-canary-wait
            --domain-add b.test         | invalid value "b.test" for --domain-add: expected NAME[/PATH]:PORT
            --domain-add b.test:80 --domain-add B.test:81 | b.test is given twice
            --update-shares 10,50       | expected percentages from 1% to 99%
            --update-shares 10%,100%    | expected percentages from 1% to 99%
            --health-http healthz       | expected a path with an optional port
            --health-http /up:0         | expected a path with an optional port
            --health-host a.test        | health-host can only be used with an HTTP probe: add --health-http
            --health-tcp http           | expected a port from 1 to 65535
            --health-tcp 80 --health-cmd true | --health-cmd conflicts with --health-tcp
            --health-tcp 80 --no-healthcheck  | --no-healthcheck conflicts
            """)
    void rejects(String flags, String message) throws IOException {
        create("LABELS");

        CliRun run = run("service update -d " + flags + " n");

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains(message);
        assertThat(manager.bodies("UpdateService")).isEmpty();
    }

    @Test
    void inspectAndPlanShowTheSettings() throws IOException {
        ServiceSpec after = create("SHARES --domain b.test:80,tls=off --update-no-judge --health-http /up");

        assertThat(run("service inspect --pretty n").out()).contains("\n Shares:            10%\n",
                "\n Judging:           off\n", "\nDrain Period:\t30s (default with a domain)\n",
                "\nDomains:\n a.test:80\n b.test:80,tls=off\n", "\n  Probe =\tGET /up on port 80\n");
        assertThat(run("service inspect --format json n").out()).contains("\"Shares\":[\"10%\"]",
                "{\"Name\":\"b.test\",\"Target\":80,\"Tls\":\"off\",\"Protocol\":\"http\"}",
                "\"Probe\":{\"Port\":80,\"HttpPath\":\"/up\"}");
        assertThat(SpecDifference.of(create("--domain a.test:81"), after)).map(SpecDifference::format).contains(
                "domain: a.test:81 -> a.test:80 b.test:80,tls=off", "update-shares: (none) -> 10%");
    }
}

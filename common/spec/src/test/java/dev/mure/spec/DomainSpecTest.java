package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.spec.domain.DrainPeriod;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the validation and the defaults of domains, share stages, their labels, and health probes. */
class DomainSpecTest {

    private static final String LABELS = """
            labels { key: 'mure.domain.1' value: 'B.test:81' }
            labels { key: 'mure.update-canary-wait' value: '10m' }
            labels { key: 'mure.update-shares' value: '10%, 50%' }""";

    /**
     * Builds a spec.
     *
     * @param domains as for {@code --domain}, separated by spaces
     * @param fields in protobuf's text format
     */
    private static ServiceSpec spec(@Nullable String domains, @Nullable String fields) throws IOException {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("web");
        TextFormat.merge(fields == null ? "" : fields, spec);
        spec.getTaskBuilder().getContainerBuilder().setImage("web");
        for (String domain : domains == null ? new String[0] : domains.split(" ", -1)) {
            spec.getEndpointBuilder().addDomains(DomainText.parse(domain));
        }
        return spec.build();
    }

    private static List<String> problems(ServiceSpec spec) {
        return ProblemCollector.collect(SpecProblem.Syntax.FLAGS, problems -> SpecValidation.check(spec, problems))
                .stream().map(SpecProblem::message).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a.test:80 a.test/api:81 a.test/api/v1.0_x~:82 b.example:80  |
            localhost:80,tls=internal nas.lan:80,tls=off a.local:80,certificate=pem |
            *.a.test:80,certificate=pem *.b.test:80,tls=internal *.c.test:80,tls=off |
            www.a.test,redirect=a.test 1.example:80 local.test:80 a.plan:80 |
            a.test:80 | update { shares { percent: 1 } shares { percent: 99 } canary_wait { seconds: 1 } }
            a.test:80 | update { shares { percent: 5 } } task { container { mounts { target: '/a' } } }
            a.test:80 | update { shares { percent: 5 } } task { container { mounts { source: 'db' target: '/a' read_only: true } } }
            b.test:81 | labels { key: 'mure.domain.1' value: 'B.test:81' }
            a.test/api:80,strip-path,compress,allow=10.0.0.0/8,allow=2001:DB8::1,header=A:b |
                      | labels { key: 'mure.domains' value: 'not ours' }
                      | task { container { health { probe { http_path: '/up?a=%20' } } } }
            """)
    void accepts(@Nullable String domains, @Nullable String fields) throws IOException {
        assertThat(problems(spec(domains, fields))).isEmpty();
        assertThat(problems(SpecDefaults.complete(spec(domains, fields)))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            10.0.0.1:80                 | | domain "10.0.0.1": the name is an IP address
            [fd00::1]:80                | | the name is an IP address
            a.test:80,allow=10.0.0.0/33 | | allow "10.0.0.0/33" is invalid: expected an address
            a.test:80,allow=office.test | | allow "office.test" is invalid
            a.test:80,strip-path        | | strip-path needs a path
            a.test:80,header=HSTS       | | the header "HSTS" is invalid: expected NAME: VALUE
            a.test:80,header=content-LENGTH:1 | | would change how responses are transmitted
            a.test:80,header=Transfer-Encoding:chunked | | would change how responses are transmitted
            | endpoint { domains { name: 'a.test' target: 80 header: 'A: b\\r\\nC: d' } } | on one line
            a.test:443:80               | | the name has a path or port
            a_b.test:80                 | | the name is not a host name
            -a.test:80                  | | the name is not a host name
            a..test:80                  | | the name is not a host name
            straße.test:80              | | write its Punycode form
            a.*.test:80,tls=off         | | misplaced wildcard
            *:80,tls=off                | | misplaced wildcard
            *.a.test:80                 | | a wildcard certificate cannot be ordered automatically: add tls=internal
            a.test:80,path=api          | | the path must start with a slash
            a.test/a%2f:80              | | the path is a plain prefix
            a.test/a?b:80               | | the path is a plain prefix
            a.test/a/*:80               | | the path is a plain prefix
            a.test/a/..:80              | | '..' segment
            a.test//a:80                | | the path has an empty
            a.test:80,redirect=b.test   | | a redirect reaches no task
            a.test/old,redirect=A.test  | | redirects to itself
            a.test,redirect=b.test/x    | | the redirect has a path or port
            a.test,redirect=*.b.test    | | the redirect is a wildcard
            a.test:80,tls=off,certificate=pem | | leave out tls or certificate
            a.test:80,certificate=./a.pem | | "./a.pem" is not the name of a secret
            a.test:80,basic-auth=ada:pw | | is not the name of a secret
            a.test:80,allow-preflight   | | leave out allow-preflight
            a.test:80,timeout=0         | | the timeout is too short
            a.test/x:80 A.test/x/:81    | | domain "A.test/x/": is given twice
            a.test:80 a.test/x:80,tls=off | | another path has tls=auto
            a.test:80,certificate=a a.test/x:80,certificate=b | | another path has certificate=a
            | endpoint { domains { target: 80 } }                       | the name is missing
            | endpoint { domains { name: 'https://a.test' target: 80 } } | the name is a URL
            | endpoint { domains { name: 'a.test' } }                   | give target
            | endpoint { domains { name: 'a.test' target: 65536 } }     | the target port 65536 is out of range
            | endpoint { domains { name: 'a.test' target: 80 tls: 9 } } | the TLS mode is not known
            a.test:80 | replicated_job {}                               | a job serves no requests
            a.test:80 | task { networks { target: 'none' } }            | tasks without a network cannot be reached
            a.test:80 | update { shares { percent: 100 } }              | update-shares: 100% is not a share
            a.test:80 | update { shares { count: 10 } }                 | update-shares: 10 is not a share
            a.test:80 | update { shares { percent: 5 } shares { percent: 5 } } | 5% comes after 5%
            a.test:80 | update { shares { percent: 5 } canary { count: 1 } } | stages go either by shares
            a.test:80 | update { shares { percent: 5 } pause_after { count: 1 } } | stages go either by shares
            a.test:80 | rollback { shares { percent: 5 } }              | a rollback has no stages
            a.test,redirect=b.test | update { shares { percent: 5 } }   | give the service a domain with a target port
            a.test:80 | update { shares { percent: 5 } } task { container { mounts { source: 'db' target: '/a' } } } | both write to "db": mount it read-only, or replace the shares with --update-canary 1
            a.test:80 | update { shares { percent: 5 } } task { container { mounts { type: BIND source: '/v' target: '/a' } } } | both write to "/v"
            | labels { key: 'mure.domain.1' value: 'a.test' }           | label "mure.domain.1": invalid value "a.test": expected NAME
            | labels { key: 'mure.domain' value: '*.a.test:80' }        | label "mure.domain": a wildcard certificate
            | labels { key: 'mure.update-shares' value: '10' }          | expected percentages
            | labels { key: 'mure.update-shares' value: '10%' }         | give the service a domain
            | labels { key: 'mure.update-canary-wait' value: 'long' }   | expected a duration
            | labels { key: 'mure.update-canary-wait' value: '1m' }     | there is no canary to wait for
            a.test:81 | labels { key: 'mure.domain.1' value: 'a.test:80' } | the label "mure.domain.1" has the same name
            a.test:80 | labels { key: 'mure.update-shares' value: '10%' } update { shares { percent: 5 } } | has another value
            | task { container { health { probe {} test: 'NONE' } } }   | health-tcp: a probe replaces health-cmd
            | task { container { health { probe { port: 65536 } } } }   | the port 65536 is out of range
            | task { container { health { probe { http_path: 'up' } } } } | health-http: "up" is not a path
            | task { container { health { probe { http_path: '/a\\r\\nX: y' } } } } | is not a path
            | task { container { health { probe { http_host: 'a.test' } } } } | health-host: only an HTTP probe sends a host
            | task { container { health { probe { http_path: '/' http_host: 'a\\r\\nX: y' } } } } | is not a host name
            | task { container { health { probe { http_path: '/' http_host: 'https://a.test' } } } } | is not a host name
            | task { container { health { probe {} } } networks { target: 'none' } } | cannot be probed
            """)
    void rejects(@Nullable String domains, @Nullable String fields, String message) throws IOException {
        assertThat(problems(spec(domains, fields))).singleElement().asString().contains(message);
    }

    @Test
    void limitsLengthsAndTheNumberOfDomains() throws IOException {
        String longest = ("a".repeat(63) + '.').repeat(3) + "a".repeat(61);
        assertThat(problems(spec(longest + ":80", null))).isEmpty();
        assertThat(problems(spec(longest + "a:80 " + "a".repeat(64) + ".test:80 a.test/" + "a".repeat(256) + ":80",
                null))).hasSize(3).allMatch(problem -> problem.contains("is too long"));
        assertThat(problems(spec("a.test:80 ".repeat(101).strip(), null)))
                .containsExactly("domains: 101 are too many: at most 100");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test/api:80        |
            A.test.:81           | domain a.test is already in use by service web: choose another name or path
            a.test/api:80,tls=off | domain a.test has tls=auto in service web: use the same for all paths of a name
            """)
    void theServicesOfAStackShareANameOnlyByPath(String domain, @Nullable String message) throws IOException {
        StackSpec stack = StackSpec.newBuilder().setName("shop")
                .addServices(StackService.newBuilder()
                        .setSpec(spec(null, "labels { key: 'mure.domain.1' value: 'a.test:80' }")))
                .addServices(StackService.newBuilder().setSpec(spec(domain, null).toBuilder().setName("api")))
                .build();

        assertThat(StackValidation.problems(stack, SpecProblem.Syntax.COMPOSE)).extracting(SpecProblem::message)
                .isEqualTo(message == null ? List.of() : List.of(message));
    }

    @Test
    void labelsSetWhatTheFieldsWouldAndCanBeRemoved() throws IOException {
        ServiceSpec stored = SpecDefaults.complete(spec("c.test:82 a.test:80", LABELS));

        assertThat(stored.getEndpoint().getDomainsList()).map(DomainText::format)
                .containsExactly("a.test:80", "b.test:81", "c.test:82");
        assertThat(stored.toBuilder().clearLabels().build()).isEqualTo(SpecDefaults.complete(spec(
                "a.test:80 b.test:81 c.test:82",
                "update { shares { percent: 10 } shares { percent: 50 } canary_wait { seconds: 600 } }")));
        assertThat(problems(stored)).isEmpty();
        assertThat(SpecDefaults.complete(stored)).isEqualTo(stored);
        assertThat(SpecDefaults.complete(DomainLabels.unapply(stored).toBuilder().clearLabels().build()))
                .isEqualTo(SpecDefaults.complete(spec("a.test:80 c.test:82", null)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                      |                                          | 0     | false
                      | endpoint { drain_period {} }             | 0     | true
            a.test:80 |                                          | 30000 | false
            a.test:80 | endpoint { drain_period {} }             | 0     | true
            a.test:80 | endpoint { drain_period { seconds: 5 } } | 5000  | true
            """)
    void theDefaultDrainPeriodIsNotStored(@Nullable String domains, @Nullable String fields, long millis,
            boolean isStored) throws IOException {
        ServiceSpec stored = SpecDefaults.complete(spec(domains, fields));

        assertThat(DrainPeriod.millis(stored.getEndpoint())).isEqualTo(millis);
        assertThat(stored.getEndpoint().hasDrainPeriod()).isEqualTo(isStored);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                                       |                                                                     | 80
            c.test:83 b.test:82 a.test,redirect=b.test | endpoint { ports { target_port: 81 } }              | 82
                                       | labels { key: 'mure.domain.1' value: 'a.test:84' }                  | 84
                                       | endpoint { ports { target_port: 53 protocol: UDP } ports { target_port: 81 } } | 81
                                       | task { ports { target_port: 85 mode: HOST } }                       | 85
            a.test:81                  | task { container { health { probe { port: 86 } } } }                | 86
            """)
    void aProbeGetsItsPortAndTimings(@Nullable String domains, @Nullable String fields, int port) throws IOException {
        ServiceSpec.Builder spec = spec(domains, fields).toBuilder();
        spec.getTaskBuilder().getContainerBuilder().getHealthBuilder().getProbeBuilder().setHttpPath("/");

        HealthConfig health = SpecDefaults.complete(spec.build()).getTask().getContainer().getHealth();

        assertThat(health.getProbe().getPort()).isEqualTo(port);
        assertThat(health.getRetries()).isEqualTo(3);
        assertThat(HealthChecks.isDefined(health)).isTrue();
    }
}

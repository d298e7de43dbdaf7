package dev.mure.manager.planning.explain.network;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.Explanation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DomainCausesTest {

    private final DomainFixture cluster = new DomainFixture();

    private List<Explanation> explain() {
        return new Explanations(cluster.state(), cluster.nowMillis(),
                new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(), Optional.empty()))
                .of(cluster.state().service("shop").orElseThrow());
    }

    private static NodeDescription.Builder agent() {
        return NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT).setHttpPort(80).setHttpsPort(443);
    }

    @Test
    void asksForTheAgreementOncePerName() throws Exception {
        cluster.put("shop", NAME + ":1 " + NAME + "/api:2");

        assertThat(explain()).singleElement().returns("acme-terms-not-agreed", Explanation::getCause)
                .returns("mure swarm update --acme-agree-terms", Explanation::getCommand);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            UNRESOLVED,       domain-unresolved,        mure domain renew shop.example.com
            POINTS_ELSEWHERE, domain-points-elsewhere,  mure domain renew shop.example.com
            PORT_CLOSED,      domain-port-closed,       mure domain renew shop.example.com
            RATE_LIMITED,     certificate-rate-limited, mure domain ls
            FAILED,           certificate-failed,       mure domain renew shop.example.com
            """)
    void explainsAFailedAttempt(DomainProblem.Kind kind, String cause, String command) throws Exception {
        cluster.useAuthority("https://ca.test/dir");
        cluster.put("shop", NAME + ":1");
        cluster.apply(CertificateObjects.put(NAME,
                new CertificateProgress(cluster.record(), cluster.now()).orderFailed(kind, "the reason")));

        assertThat(explain()).singleElement().returns(cause, Explanation::getCause)
                .returns("shop.example.com has no certificate: the reason", Explanation::getSummary)
                .returns(Urgency.URGENCY_BROKEN, Explanation::getUrgency)
                .returns("certificate/" + NAME, Explanation::getKey)
                .returns(300L, problem -> problem.getNextTry().getSeconds())
                .returns(command, Explanation::getCommand);
    }

    @ParameterizedTest
    @CsvSource({"80,URGENCY_WAITS,expires at", "91,URGENCY_BROKEN,expired at"})
    void explainsAnExpiringSecret(int days, Urgency urgency, String summary) throws Exception {
        cluster.putSecret("own", cluster.certificateFor(NAME));
        cluster.put("shop", NAME + ":1,certificate=own");
        cluster.runFor(Duration.ofDays(days));

        assertThat(explain()).singleElement().returns("certificate-expiring", Explanation::getCause)
                .returns(urgency, Explanation::getUrgency)
                .returns("mure secret update own FILE", Explanation::getCommand)
                .extracting(Explanation::getSummary).asString().contains(summary);
    }

    @Test
    void namesTheNodesThatCannotServe() throws Exception {
        cluster.addNode("n1", agent());
        cluster.addNode("n2", agent().addClosedPorts(ClosedPort.newBuilder().setProtocol(PortConfig.Protocol.TCP)
                .setNumber(80).setReason("nginx (process 7) has it")));
        cluster.put("shop", NAME + ":1,tls=off");

        assertThat(explain()).extracting(Explanation::getSummary).containsExactly(
                "port 80 does not answer on n2: nginx (process 7) has it");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test/app:1,strip-path,allow=::1 | a.test/app/hook:1,strip-path           | true
            a.test:1,allow=::1                | a.test/app/hook:1,strip-path           | true
            a.test/admin:1,allow=::1          | a.test/app/hook:1,strip-path           | true
            a.test/app:1,basic-auth=users     | a.test/app/hook:1,strip-path,allow=::2 | true
            a.test/app:1,strip-path,allow=::1 | a.test/app/hook:1                      | false
            a.test/app:1,strip-path,allow=::1 | a.test/app/hook:2,strip-path           | false
            a.test/app:1,strip-path,allow=::1 | a.test/app/hook:1,strip-path,allow=::2 | false
            a.test/app:1,strip-path           | a.test/app/hook:1,strip-path           | false
            b.test/app:1,strip-path,allow=::1 | a.test/app/hook:1,strip-path           | false
            """)
    void reportsAStrippedPathThatOpensAProtectedApplication(String first, String second, boolean opens)
            throws Exception {
        cluster.putSecret("users", ByteString.copyFromUtf8("ann:$2y$05$" + "a".repeat(53)));
        String both = first + ",tls=off " + second + ",tls=off";
        cluster.put("shop", first + ",tls=off");

        assertThat(cluster.put("shop", both)).hasSizeLessThan(2)
                .filteredOn(warning -> warning.startsWith("domain a.test/app/hook bypasses the protection of a.test"))
                .hasSize(opens ? 1 : 0);
        assertThat(cluster.put("shop", both + " c.test:1,tls=off")).as("a later change").isEmpty();
        assertThat(explain()).hasSize(opens ? 1 : 0).allMatch(found -> found.getCause().equals("protection-bypassed"));

        for (Explanation found : explain()) {
            String advised = found.getCommand().replaceFirst("mure service update --domain-add '?(.*?)'? shop", "$1");
            assertThat(cluster.put("shop", first + ",tls=off " + advised)).isEmpty();
        }
        assertThat(explain()).isEmpty();
    }
}

package dev.mure.manager.planning.traffic;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.operations.domain.SetDomainSettings;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainSettingsUpdate;
import dev.mure.v1.HostRoute;
import dev.mure.v1.HttpChallenge;
import dev.mure.v1.PasswordSecret;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class HostRoutesTest {

    private final DomainFixture cluster = new DomainFixture();

    private RouteSnapshot routes() {
        return RouteSnapshot.NONE.after(cluster.state(), StateDelta.RESTORED);
    }

    private HostRoute host() {
        return Objects.requireNonNull(routes().services().get("host:" + NAME)).getHost();
    }

    private RouteSnapshot afterChangeOf(String service, RouteSnapshot before) {
        StateDelta none = StateDelta.NONE;
        return before.after(cluster.state(), new StateDelta(false, false, none.nodes(), new TreeSet<>(Set.of(service)),
                none.tasks(), none.objects(), none.removedTasks(), false));
    }

    @Test
    void followsTheDomainsOfServices() throws Exception {
        cluster.put("shop", "a.test:1");
        RouteSnapshot before = routes();
        cluster.put("shop", "b.test:1");

        assertThat(afterChangeOf("shop", before).services()).containsOnlyKeys("shop", "host:b.test");
    }

    @Test
    void carriesTheNewestContentOfSecrets() throws Exception {
        ByteString users = ByteString.copyFromUtf8("ann:$2y$05$" + "a".repeat(53));
        ByteString renewed = cluster.certificateFor(NAME);
        cluster.putSecret("own", cluster.certificateFor(NAME));
        cluster.putSecret("users", users);
        cluster.put("shop", NAME + ":1,certificate=own");
        cluster.put("admin", NAME + "/admin:1,certificate=own,basic-auth=users");
        cluster.putSecret("own", renewed);

        assertThat(host().getCertificate()).isEqualTo(renewed);
        assertThat(host().getPasswordsList()).extracting(PasswordSecret::getData).containsExactly(users);
    }

    @Test
    void retainsTheOldCertificateWhileProbingForOneFromAnotherSource() throws Exception {
        ByteString own = cluster.certificateFor(NAME);
        cluster.putSecret("own", own);
        cluster.put("shop", NAME + ":1,certificate=own");
        cluster.runFor(Duration.ZERO);
        assertThat(routes().hasChallenges()).isFalse();

        cluster.useAuthority("https://127.0.0.1:1/dir");
        cluster.failProbes(DomainProblem.Kind.UNRESOLVED);
        cluster.put("shop", NAME + ":1");
        cluster.runFor(Duration.ZERO);

        assertThat(host().getCertificate()).isEqualTo(own);
        assertThat(host().getChallengesList()).extracting(HttpChallenge::getResponse)
                .containsExactly(cluster.record().getProbeToken());
        assertThat(routes().hasChallenges()).isTrue();
    }

    @Test
    void carriesTheSettingsForProxies() throws Exception {
        cluster.put("shop", NAME + ":1");
        cluster.decide(new SetDomainSettings(DomainSettingsUpdate.newBuilder().setSetTrustedProxies(true)
                .addTrustedProxies("10.0.0.1").setProxyProtocol(true).build()));

        assertThat(host().getTrustedProxiesList()).containsExactly("10.0.0.1");
        assertThat(host().getProxyProtocol()).isTrue();
    }

    @Test
    void addsEachTargetOfADomainToTheTaskPortsOnce() throws Exception {
        cluster.put("shop", "81 a.test:8080 b.test:9000 c.test:9000 d.test,redirect=a.test");

        assertThat(DomainPorts.withTargets(cluster.state().service("shop").orElseThrow().getEndpoint()))
                .extracting(port -> port.getPublishedPort() + ":" + port.getTargetPort())
                .containsExactly("81:8080", "0:9000");
    }
}

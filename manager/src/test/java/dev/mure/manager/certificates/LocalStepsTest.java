package dev.mure.manager.certificates;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.control.object.DomainCalls;
import dev.mure.manager.operations.domain.RenewDomain;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.traffic.RouteSnapshot;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.trust.Certificates;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainView;
import dev.mure.v1.FileVersion;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LocalStepsTest {

    private final DomainFixture cluster = new DomainFixture();

    private X509Certificate leaf() {
        return ServerCredentials.parse(cluster.record().getCurrent().getPem().toByteArray()).chain().getFirst();
    }

    @Test
    void storesNothingWithoutTls() throws Exception {
        cluster.put("shop", NAME + ":8080,tls=off");
        cluster.runFor(Duration.ofDays(1));

        assertThat(cluster.state().objects()).isEmpty();
        assertThat(cluster.view().getUrl()).isEqualTo("http://" + NAME);
    }

    @Test
    void renewsInternalCertificatesUnderOneRoot() throws Exception {
        cluster.put("shop", NAME + ":8080,tls=internal");
        cluster.runFor(Duration.ZERO);
        X509Certificate first = leaf();
        PublicKey root = Certificates.parse(CertificateObjects.authority(cluster.state()).orElseThrow()
                .getRootCertificate().toByteArray()).getPublicKey();

        cluster.decide(new RenewDomain(NAME));
        cluster.runFor(Duration.ZERO);
        assertThat(leaf().getPublicKey()).isNotEqualTo(first.getPublicKey());

        cluster.runFor(Duration.ofDays(100));
        leaf().verify(root);
        assertThat(cluster.events()).containsExactly("issued", "issued", "issued");
    }

    @Test
    void deletesAnUnusedCertificateOnceItHasExpired() throws Exception {
        cluster.put("shop", NAME + ":8080,tls=internal");
        cluster.runFor(Duration.ZERO);
        cluster.put("shop", "");

        cluster.runFor(Duration.ofDays(89));
        assertThat(CertificateObjects.all(cluster.state())).hasSize(1);
        cluster.runFor(Duration.ofDays(1));
        assertThat(CertificateObjects.all(cluster.state())).isEmpty();
    }

    @Test
    void warnsUntilAnExpiringSecretIsReplaced() throws Exception {
        cluster.putSecret("own", cluster.certificateFor(NAME));
        cluster.put("shop", NAME + ":8080,certificate=own");
        cluster.runFor(Duration.ofDays(77));
        assertThat(cluster.view().getProblem().getKind()).isEqualTo(DomainProblem.Kind.EXPIRING);

        cluster.putSecret("own", cluster.certificateFor(NAME));
        cluster.runFor(Duration.ZERO);
        assertThat(cluster.view().hasProblem()).isFalse();
        assertThat(cluster.events()).containsExactly("issued", "expiring", "issued");
    }

    @Test
    void reportsASecretThatHasBecomeUnusable() throws Exception {
        cluster.putSecret("own", cluster.certificateFor(NAME));
        cluster.put("shop", NAME + ":8080,certificate=own");
        cluster.apply(Mutation.newBuilder().setPutObject(NamedObject.newBuilder().setId("restored").setName("own")
                .setSecret(FileVersion.getDefaultInstance())).build());
        cluster.runFor(Duration.ofDays(1));

        assertThat(cluster.view().getProblem().getMessage()).startsWith("the secret is unusable: expected a");
    }

    @Test
    void listsDomainsInOrderAndWithoutKeys() throws Exception {
        cluster.addNode("n1", NodeMutations.agent().setHttpPort(8080).setHttpsPort(8443));
        cluster.put("api", NAME + "/api:8080,tls=internal");
        cluster.put("shop", NAME + ":8080,tls=internal a.example.com:8080,tls=off");
        cluster.runFor(Duration.ZERO);

        ListDomainsResponse listed =
                new DomainCalls(cluster::now).list(ListDomainsRequest.getDefaultInstance(), cluster.state());

        assertThat(listed.getDomainsList()).extracting(DomainView::getUrl).containsExactly("http://a.example.com:8080",
                "https://shop.example.com:8443", "https://shop.example.com:8443/api");
        assertThat(listed.getInternalRoot()).startsWith("-----BEGIN CERTIFICATE-----");
        assertThat(listed.toByteString().toString(ISO_8859_1)).doesNotContain("PRIVATE KEY");
        assertThat(new CertificateProgress(cluster.record(), cluster.now()) + " "
                + RouteSnapshot.NONE.after(cluster.state(), StateDelta.RESTORED))
                .doesNotContain("PRIVATE KEY");
    }
}

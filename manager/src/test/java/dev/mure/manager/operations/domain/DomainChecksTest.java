package dev.mure.manager.operations.domain;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.FileDecisions;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.FileKind;
import dev.mure.v1.Label;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceSpec;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DomainChecksTest {

    private final DomainFixture cluster = new DomainFixture();

    DomainChecksTest() throws RejectedException {
        cluster.putSecret("own", cluster.certificateFor(NAME));
        cluster.putSecret("users", ByteString.copyFromUtf8("ann:$2y$05$" + "a".repeat(53)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test:1     | A.test.:2                  | domain a.test is already in use by service first
            a.test:1     | a.test/api:2,tls=off       | domain a.test has tls=auto in service first
            80           | a.test:1                   | domains need port 80, which service first publishes
            host:443     | a.test:1,tls=off           | domains need port 443, which service first publishes
            a.test:1     | 443                        | port 443 serves domains, such as a.test of service first
            a.test:1     | host:80                    | port 80 serves domains, such as a.test of service first
            ''           | 80 a.test:1                | port 80 serves domains, such as a.test of service second
            ''           | a.test:1,certificate=none  | domain a.test: secret none not found
            ''           | a.test:1,certificate=own   | secret own: the certificate is for shop.example.com
            ''           | a.test:1,certificate=users | secret users: expected a certificate chain
            ''           | a.test:1,basic-auth=own    | secret own: line 1 is not USER:HASH
            """)
    void rejectsAConflict(String first, String second, String message) throws RejectedException {
        cluster.put("first", first);

        assertThatThrownBy(() -> cluster.put("second", second)).hasMessageContaining(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test,redirect=b.test                        | b.test,redirect=a.test   | b.test -> a.test -> b.test
            ''         | a.test,redirect=b.test b.test,redirect=a.test                | a.test -> b.test -> a.test
            a.test,redirect=b.test b.test,redirect=c.test | c.test,redirect=a.test   | c.test -> a.test -> b.test -> c.test
            a.test:1 a.test/x,redirect=b.test             | b.test,redirect=a.test   | b.test/x -> a.test/x -> b.test/x
            ''         | *.a.test,redirect=www.a.test,tls=off                         | *.a.test -> www.a.test
            """)
    void rejectsARedirectLoop(String first, String second, String loop) throws RejectedException {
        cluster.put("first", first);

        assertThatThrownBy(() -> cluster.put("second", second)).hasMessageContaining("in a loop (" + loop + ")");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.test/x,redirect=b.test b.test/y,redirect=a.test",
        "a.test/x,redirect=b.test b.test,redirect=a.test b.test/x:1",
        "*.a.test,redirect=www.a.test,tls=off www.a.test:1"})
    void acceptsRedirectsThatEnd(String domains) {
        assertThatCode(() -> cluster.put("shop", domains)).doesNotThrowAnyException();
    }

    @Test
    void reservesThePortsThatTheNodesReport() throws RejectedException {
        cluster.addNode("n1", NodeMutations.agent().setHttpPort(8080).setHttpsPort(8443));
        cluster.put("first", "80 a.test:1");

        assertThatThrownBy(() -> cluster.put("second", "8443")).hasMessageContaining("port 8443 serves domains");
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop", "a.localhost", "a.local", "a.internal", "a.lan", "home.arpa", "nas.home.arpa"})
    void aPrivateNameNeedsAPrivateAuthority(String name) throws RejectedException {
        assertThatThrownBy(() -> cluster.put("shop", name + ":1")).hasMessageStartingWith(
                "domain " + name + ": no public authority issues a certificate for this name: add tls=internal");

        cluster.useAuthority("https://ca.test/dir");
        assertThat(cluster.put("shop", name + ":1")).isEmpty();
    }

    @Test
    void checksAPrivateNameInALabel() {
        ServiceSpec spec = SpecSamples.redis("shop", "web:1").toBuilder()
                .addLabels(Label.newBuilder().setKey("mure.domain").setValue("a.lan:80")).build();

        assertThatThrownBy(() -> cluster
                .decide(new CreateService("shop", spec, new RequestLogin(Optional.empty()), ResolvedImage.NONE)))
                .hasMessageStartingWith("domain a.lan: no public authority");
    }

    @Test
    void swapsAPortForADomainInOneUpdate() throws RejectedException {
        cluster.put("shop", "80");
        assertThatThrownBy(() -> cluster.put("shop", "80 a.test:1")).hasMessageContaining("domains need port 80");

        assertThat(cluster.put("shop", "a.test:1")).singleElement().asString()
                .endsWith("run 'mure swarm update --acme-agree-terms'");
        assertThat(cluster.put("shop", "80")).isEmpty();
    }

    @Test
    void rejectsARollbackToAHostPortThatServesDomains() throws RejectedException {
        cluster.put("shop", "host:80");
        cluster.put("shop", "a.test:1");

        assertThatThrownBy(() -> cluster.decide(new RollbackService(
                RollbackServiceRequest.newBuilder().setService("shop").setToRevision(1).build())))
                .hasMessageContaining("can't run any more: port 80 serves domains");
    }

    @ParameterizedTest
    @ValueSource(strings = {"own", "users"})
    void protectsTheSecretsOfADomain(String secret) throws RejectedException {
        cluster.put("shop", NAME + ":1,certificate=own,basic-auth=users");

        assertThatThrownBy(() -> cluster.putSecret(secret, cluster.certificateFor("other.test")))
                .hasMessageStartingWith("domain shop.example.com: secret " + secret + ": ");
        assertThatThrownBy(() -> cluster.decide(FileDecisions.remove(FileKind.FILE_KIND_SECRET, secret)))
                .hasMessageEndingWith("is in use by the following service: shop");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.test:1                           | not found
            shop.example.com:1                 | --acme-agree-terms
            shop.example.com:1,tls=off         | has tls=off
            shop.example.com:1,certificate=own | mure secret update own FILE
            """)
    void rejectsAnImpossibleRenewal(String domain, String message) throws RejectedException {
        cluster.put("shop", domain);

        assertThatThrownBy(() -> cluster.decide(new RenewDomain(NAME))).hasMessageContaining(message);
    }
}

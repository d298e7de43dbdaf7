package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.v1.Domain;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StackDomainsTest {

    private final StackScenario shop = new StackScenario();

    private StackScenario define(String first, String second) {
        return shop.service("a", "web:1", spec -> DomainFixture.with(spec, first))
                .service("b", "web:1", spec -> DomainFixture.with(spec, second));
    }

    /** Service a comes first by name, so it has to wait for b. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''       | x.test:1     | x.test:1         | ''
            ''       | 80           | x.test:1         | ''
            ''       | host:443     | x.test:1         | y.test:1
            ''       | x.test:1     | 80               | ''
            x.test:1 | x.test/api:1 | x.test:1,tls=off | x.test/api:1,tls=off
            """)
    void movesDomainsAndTheirPortsInOneDeployment(String oldA, String oldB, String newA, String newB)
            throws RejectedException {
        define(oldA, oldB).deploySuccessfully();
        List<Domain> before = shop.spec("b").getEndpoint().getDomainsList();

        define(newA, newB).deploy();
        assertThat(shop.runToEndListening()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.spec("a").getEndpoint().getDomainsList())
                .isEqualTo(ServiceDomain.requestedIn(DomainFixture.with(ServiceSpec.newBuilder(), newA).build()));

        shop.rollBack();
        assertThat(shop.runToEndListening()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("b").getEndpoint().getDomainsList()).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            x.test:1             | which is in no file: deploy with --prune
            x.test/api:1,tls=off | use the same for all paths of a name
            """)
    void rejectsAConflictWithAnOmittedService(String domain, String message) throws RejectedException {
        define("", "x.test:1").deploySuccessfully();

        assertThatThrownBy(() -> define(domain, "").without("b").deploy()).hasMessageContaining(message);
    }

    @Test
    void reversesARedirectButRejectsALoop() throws RejectedException {
        define("x.test:1", "y.test,redirect=x.test").deploySuccessfully();

        assertThatThrownBy(() -> define("x.test,redirect=y.test", "y.test,redirect=x.test").deploy())
                .hasMessageContaining("redirects in a loop (x.test -> y.test -> x.test)");
        define("x.test,redirect=y.test", "y.test:1").deploy();
        assertThat(shop.runToEndListening()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    @Test
    void checksAChangedSecretAgainstTheDomainsAfterTheDeployment() throws RejectedException {
        deployWithCertificate("x.test", "x.test");

        assertThatThrownBy(() -> deployWithCertificate("x.test", "y.test"))
                .hasMessageContaining("the certificate is for y.test");
        assertThat(deployWithCertificate("y.test", "y.test")).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);

        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    private RolloutState deployWithCertificate(String domain, String certified) throws RejectedException {
        shop.deploy(false, StackSpec.newBuilder().setName("shop")
                .addSecrets(StackFile.newBuilder().setName("shop_tls")
                        .setData(new DomainFixture().certificateFor(certified)))
                .addServices(StackService.newBuilder().setSpec(DomainFixture
                        .with(SpecSamples.redis("shop_a", "web:1").toBuilder(), domain + ":1,certificate=shop_tls")))
                .build());
        return shop.runToEnd();
    }
}

package dev.mure.manager.certificates;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.certificates.StubAuthority.Refusal;
import dev.mure.manager.operations.domain.RenewDomain;
import dev.mure.manager.operations.domain.SetDomainSettings;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainProblem.Kind;
import dev.mure.v1.DomainSettingsUpdate;
import java.io.IOException;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the schedule and the ACME client against a stub, over days of simulated time. */
class AcmeStepsTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final DomainFixture cluster = new DomainFixture();
    private final Instant start = cluster.now();
    private final StubAuthority authority = new StubAuthority(cluster::now);

    AcmeStepsTest() throws IOException, RejectedException {
        cluster.useAuthority(authority.directory());
        cluster.put("shop", NAME + ":8080");
    }

    @AfterEach
    void stop() {
        authority.close();
    }

    private List<Long> minutesOfOrders() {
        return authority.orderTimes.stream().map(time -> Duration.between(start, time).toMinutes()).toList();
    }

    private void renew() throws Exception {
        cluster.decide(new RenewDomain(NAME));
        cluster.runFor(MINUTE);
    }

    private void removeAndAdd() throws Exception {
        cluster.put("shop", "");
        cluster.runFor(MINUTE);
        cluster.put("shop", NAME + ":8080");
    }

    private PrivateKey key() {
        return ServerCredentials.parse(cluster.record().getCurrent().getPem().toByteArray()).key();
    }

    @Test
    void renewsWithANewKeyAfterTwoThirdsOfTheLifetime() throws Exception {
        cluster.runFor(MINUTE);
        PrivateKey first = key();
        cluster.runFor(Duration.ofDays(100));

        assertThat(minutesOfOrders()).containsExactly(0L, Duration.ofDays(60).toMinutes());
        assertThat(key()).isNotEqualTo(first);
        assertThat(authority.paths).containsOnlyOnce("/account");
        assertThat(cluster.events()).containsExactly("issued", "issued");
    }

    @Test
    void contactsNoAuthorityBeforeTheTermsAreAgreed() throws Exception {
        cluster.decide(new SetDomainSettings(DomainSettingsUpdate.newBuilder().setAcmeTermsAgreed(false).build()));
        cluster.runFor(Duration.ofDays(1));
        assertThat(authority.paths).isEmpty();

        cluster.decide(new SetDomainSettings(DomainSettingsUpdate.newBuilder().setAcmeTermsAgreed(true).build()));
        cluster.runFor(MINUTE);
        assertThat(cluster.events()).containsExactly("terms-not-agreed", "none", "issued");
    }

    @ParameterizedTest
    @CsvSource({"UNRESOLVED", "POINTS_ELSEWHERE"})
    void ordersNothingUntilTheNameLeadsToTheCluster(Kind kind) throws Exception {
        cluster.failProbes(kind);
        cluster.runFor(Duration.ofHours(2));
        assertThat(authority.paths).isEmpty();
        assertThat(cluster.view().getProblem().getKind()).isEqualTo(kind);

        cluster.passProbes();
        cluster.runFor(Duration.ofMinutes(6));
        assertThat(cluster.events()).containsExactly(ServiceDomain.problemCode(kind), "issued none");
    }

    @Test
    void ordersAtMostHourlyAfterInconclusiveProbes() throws Exception {
        cluster.failProbes(Kind.PORT_CLOSED);
        authority.validationError = "connection";
        for (int i = 0; i < 13; i++) {
            renew();
            cluster.runFor(Duration.ofMinutes(9));
        }

        assertThat(minutesOfOrders()).containsExactly(0L, 60L, 120L);
    }

    @ParameterizedTest
    @CsvSource({"unauthorized,POINTS_ELSEWHERE", "connection,PORT_CLOSED", "dns,UNRESOLVED", "caa,FAILED"})
    void reportsWhyTheValidationFailed(String error, Kind kind) throws Exception {
        authority.validationError = error;
        cluster.runFor(MINUTE);

        assertThat(cluster.view().getProblem()).returns(kind, DomainProblem::getKind)
                .returns("the authority reports: refused as " + error, DomainProblem::getMessage);
    }

    @Test
    void backsOffFromFiveMinutesToTwelveHours() throws Exception {
        authority.refusals.put("/new-order", new Refusal("rejectedIdentifier", Instant.EPOCH));
        cluster.runFor(Duration.ofDays(2));

        assertThat(minutesOfOrders()).containsExactly(0L, 5L, 15L, 35L, 75L, 155L, 315L, 635L, 1275L, 1995L, 2715L);
    }

    @Test
    void placesFourOrdersAnHourWhateverTheUserDoes() throws Exception {
        authority.validationError = "unauthorized";
        for (int i = 0; i < 25; i++) {
            renew();
            removeAndAdd();
        }

        assertThat(authority.orders).hasSize(4);
    }

    @Test
    void getsFiveCertificatesAWeekWhateverTheUserDoes() throws Exception {
        for (int i = 0; i < 8; i++) {
            renew();
            removeAndAdd();
            cluster.runFor(Duration.ofHours(12));
        }
        assertThat(authority.orders).hasSize(5);
        assertThat(cluster.view().getProblem().getMessage()).isEqualTo("the name got 5 certificates within a week");

        cluster.runFor(Duration.ofDays(4));
        assertThat(authority.orders).hasSize(6);
        assertThat(cluster.view().hasProblem()).isFalse();
    }

    @Test
    void countsNoIssuanceForARefusedFinalization() throws Exception {
        authority.refusals.put("/finalize", new Refusal("caa", Instant.EPOCH));
        cluster.runFor(MINUTE);

        assertThat(cluster.record().getRecentIssuancesList()).isEmpty();
        assertThat(cluster.record().getFailedOrders()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"/account,rateLimited,RATE_LIMITED", "/new-order,rateLimited,RATE_LIMITED",
        "/directory,serverInternal,FAILED", "/finalize,serverInternal,FAILED"})
    void obeysRetryAfterWhateverTheUserDoes(String path, String error, Kind kind) throws Exception {
        authority.refusals.put(path, new Refusal(error, start.plus(Duration.ofHours(30))));
        cluster.runFor(MINUTE);
        assertThat(cluster.view().getProblem().getKind()).isEqualTo(kind);

        authority.refusals.clear();
        authority.paths.clear();
        renew();
        removeAndAdd();
        renew();
        cluster.runFor(Duration.ofHours(29));
        assertThat(authority.paths).isEmpty();

        cluster.runFor(Duration.ofHours(1));
        assertThat(cluster.view().hasCertificate()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/directory", "/order", "/challenge", "/finalize", "/chain"})
    void needsOneOrderDespiteAnOutage(String path) throws Exception {
        authority.refusals.put(path, new Refusal("serverInternal", Instant.EPOCH));
        cluster.runFor(MINUTE);
        authority.refusals.clear();
        cluster.runFor(MINUTE);

        assertThat(cluster.events()).containsExactly("failed", "issued none");
        assertThat(cluster.record().getRecentOrdersList()).hasSize(1);
        assertThat(cluster.record().getRecentIssuancesList()).hasSize(1);
    }

    @Test
    void registersAgainIfTheAuthorityHasLostTheAccount() throws Exception {
        authority.refusals.put("/new-order", new Refusal("accountDoesNotExist", Instant.EPOCH));
        cluster.runFor(MINUTE);
        authority.refusals.clear();
        renew();

        assertThat(authority.paths).filteredOn("/account"::equals).hasSize(2);
        assertThat(cluster.view().hasCertificate()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void renewsInTheSuggestedWindow(boolean alreadyReplaced) throws Exception {
        authority.alreadyReplaced = alreadyReplaced;
        authority.window = Optional.of(start.plus(Duration.ofDays(70)));
        cluster.runFor(Duration.ofHours(47));
        assertThat(authority.paths).filteredOn("/renewal"::equals).hasSize(4);

        authority.window = Optional.of(start.plus(Duration.ofHours(50)));
        cluster.runFor(Duration.ofHours(2));
        authority.window = Optional.of(start.plus(Duration.ofDays(70)));
        cluster.runFor(Duration.ofDays(1));

        assertThat(minutesOfOrders().getLast()).isBetween(50 * 60L, 51 * 60L);
        assertThat(authority.orders).extracting(order -> order.contains("replaces"))
                .isEqualTo(alreadyReplaced ? List.of(false, true, false) : List.of(false, true));
    }

    @Test
    void warnsBeforeACertificateExpires() throws Exception {
        cluster.runFor(Duration.ofDays(1));
        authority.refusals.put("/new-order", new Refusal("rejectedIdentifier", Instant.EPOCH));
        cluster.runFor(Duration.ofDays(74));
        assertThat(cluster.events()).containsExactly("issued", "failed");

        cluster.runFor(Duration.ofDays(2));
        assertThat(cluster.events()).containsExactly("issued", "failed", "expiring");
    }
}

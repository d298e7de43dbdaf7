package dev.mure.manager.certificates;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.certificates.BoulderModel.Refusal;
import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.operations.domain.RenewDomain;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.DomainProblem.Kind;
import java.io.IOException;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the schedule and the ACME client against a model of Let's Encrypt, over days of simulated time. */
@Tag("long")
@Tag("domains")
class AcmeStepsTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final DomainFixture cluster = new DomainFixture();
    private final Instant start = cluster.now();
    private final BoulderModel authority =
            new BoulderModel(cluster::now, token -> cluster.challengeResponse(token).isPresent());

    AcmeStepsTest() throws IOException, RejectedException {
        cluster.useAuthority(authority.directory());
        cluster.useLetsEncrypt();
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
        cluster.updateSettings("acme_terms_agreed: false");
        cluster.runFor(Duration.ofDays(1));
        assertThat(authority.paths).isEmpty();

        cluster.updateSettings("acme_terms_agreed: true");
        cluster.runFor(MINUTE);
        assertThat(cluster.events()).containsExactly("terms-not-agreed", "none", "issued");
    }

    /** Boulder waits 10 s for a silent IPv6 address before it tries IPv4. */
    @ParameterizedTest
    @ValueSource(ints = {4, 11, 45})
    void requestsASlowValidationOnce(int seconds) throws Exception {
        authority.validationTime = Duration.ofSeconds(seconds);
        cluster.runFor(Duration.ofSeconds(seconds * 5 / 4 + 5));

        assertThat(cluster.events()).containsExactly("issued");
        assertThat(authority.paths).containsOnlyOnce("/new-order", "/challenge");
    }

    @Test
    void theNextLeaderDoesNotRequestTheValidationAgain() throws Exception {
        authority.validationTime = Duration.ofSeconds(11);
        authority.beforeResponse = path -> cluster.decisions.leading(!path.equals("/challenge"));
        assertThatThrownBy(() -> cluster.runFor(MINUTE)).isInstanceOf(StepAbortedException.class);

        cluster.decisions.leading(true);
        cluster.runFor(MINUTE);
        assertThat(cluster.events()).containsExactly("issued");
        assertThat(authority.paths).containsOnlyOnce("/new-order", "/challenge");
    }

    @Test
    void theNextLeaderSendsARequestToValidateThatWasRecordedButNotSent() throws Exception {
        authority.beforeResponse = _ -> {
            if (cluster.record().getOrder().hasValidationRequestedAt()) {
                throw new IllegalStateException("closes the connection before the request to validate");
            }
        };
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(cluster.record().getOrder().hasValidationRequestedAt()).isTrue();
        assertThat(authority.paths).doesNotContain("/challenge");

        authority.beforeResponse = _ -> {};
        cluster.runFor(Duration.ofMinutes(3));
        assertThat(cluster.view().hasCertificate()).isTrue();
        assertThat(authority.paths).containsOnlyOnce("/new-order", "/challenge");
    }

    @Test
    void aConflictMeansThatTheValidationIsInProgress() throws Exception {
        authority.validationTime = Duration.ofMinutes(3);
        cluster.runFor(Duration.ofMinutes(4));

        assertThat(authority.paths).containsOnlyOnce("/new-order").filteredOn("/challenge"::equals).hasSize(2);
        assertThat(cluster.events()).containsExactly("issued");
    }

    @Test
    void renewKeepsAnOrderThatMakesProgressAndReplacesOneThatIsStuck() throws Exception {
        authority.issuanceTime = Duration.ofDays(1);
        cluster.runFor(MINUTE);
        renew();
        assertThat(authority.orders).hasSize(1);

        cluster.runFor(Duration.ofMinutes(15));
        assertThat(cluster.view().getProblem().getMessage()).isEqualTo("the authority has not finished the order yet");
        authority.issuanceTime = Duration.ZERO;
        renew();
        assertThat(authority.orders).hasSize(2);
        assertThat(cluster.view().hasCertificate()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"UNRESOLVED", "POINTS_ELSEWHERE"})
    void waitsForANewNameToLeadToTheCluster(Kind kind) throws Exception {
        cluster.failProbes(kind);
        cluster.runFor(Duration.ofMinutes(4));
        assertThat(authority.paths).isEmpty();
        assertThat(cluster.view().getProblem().getKind()).isEqualTo(kind);

        cluster.passProbes();
        cluster.runFor(Duration.ofMinutes(2));
        assertThat(cluster.events()).containsExactly(ServiceDomain.problemCode(kind), "issued none");
    }

    @ParameterizedTest
    @CsvSource({"UNRESOLVED,10", "POINTS_ELSEWHERE,10", "PORT_CLOSED,0"})
    void ordersAndRenewsAlthoughOnlyTheAuthorityReachesTheName(Kind kind, long delay) throws Exception {
        cluster.failProbes(kind);
        cluster.runFor(Duration.ofDays(61));

        assertThat(minutesOfOrders()).containsExactly(delay, delay + Duration.ofDays(60).toMinutes());
        assertThat(cluster.events().getLast()).isEqualTo("issued");
    }

    @Test
    void ordersRarelyWhileProbesAndValidationsFailAndSoonAfterTheFix() throws Exception {
        cluster.failProbes(Kind.POINTS_ELSEWHERE);
        authority.validationError = "caa";
        cluster.runFor(Duration.ofHours(28));
        assertThat(minutesOfOrders()).containsExactly(10L, 70L, 190L, 430L, 910L, 1630L);
        assertThat(cluster.view().getProblem().getMessage()).isEqualTo("the authority reports: refused as caa");

        cluster.passProbes();
        authority.validationError = "";
        cluster.runFor(Duration.ofMinutes(6));
        assertThat(cluster.view().hasCertificate()).isTrue();
    }

    @Test
    void renewSkipsTheProbe() throws Exception {
        cluster.failProbes(Kind.POINTS_ELSEWHERE);
        cluster.runFor(MINUTE);
        int probes = cluster.probeCount();
        renew();

        assertThat(cluster.view().hasCertificate()).isTrue();
        assertThat(cluster.probeCount()).isEqualTo(probes);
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
    void anotherAuthorityKeepsCertificatesOfADayValid() throws Exception {
        cluster.useAuthority(authority.directory());
        authority.lifetime = Duration.ofDays(1);
        cluster.runFor(Duration.ofDays(7).plus(MINUTE.multipliedBy(5)));

        assertThat(minutesOfOrders()).isEqualTo(LongStream.rangeClosed(0, 14).map(i -> i * 12 * 60).boxed().toList());
        assertThat(cluster.events()).containsOnly("issued");
    }

    @Test
    void ordersFromAnotherAuthorityDoNotCountForLetsEncrypt() throws Exception {
        cluster.useAuthority(authority.directory());
        for (int i = 0; i < 6; i++) {
            renew();
        }
        cluster.useLetsEncrypt();
        cluster.runFor(MINUTE);

        assertThat(authority.orders).hasSize(7);
        assertThat(cluster.record().getRecentIssuancesList()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ordersAtMostOnceAMinuteIfEveryCertificateIsDueAtOnce(boolean byWindow) throws Exception {
        cluster.useAuthority(authority.directory());
        if (byWindow) {
            authority.window = Optional.of(start.minus(Duration.ofDays(1)));
        } else {
            authority.lifetime = Duration.ofSeconds(2);
        }
        cluster.runFor(Duration.ofSeconds(150));

        assertThat(minutesOfOrders()).containsExactly(0L, 1L, 2L);
    }

    @ParameterizedTest
    @CsvSource({"3,2", "86400,59", "99999999999,0", "soon,0"})
    void followsTheRetryAfterOfAnOrderForAtMostAMinute(String header, int minSeconds) throws Exception {
        // The header counts from the real time of the response, which is years after the simulated one.
        authority.pollRetryAfter = header.equals("3")
                ? DateTimeFormatter.RFC_1123_DATE_TIME.format(start.plusSeconds(3).atOffset(ZoneOffset.UTC))
                : header;
        cluster.runFor(Duration.ofSeconds(minSeconds));
        assertThat(authority.paths).doesNotContain("/finalize");

        cluster.runFor(Duration.ofSeconds(minSeconds + 5));
        assertThat(cluster.events()).containsExactly("issued");
        assertThat(cluster.record().hasNextOrder()).isFalse();
    }

    @Test
    void theRetryAfterOfAFailedOrderDelaysNothing() throws Exception {
        authority.pollRetryAfter = "86400";
        authority.validationError = "connection";
        cluster.runFor(Duration.ofMinutes(2));
        renew();

        assertThat(authority.orders).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{'status': 'pending', 'authorizations': ['URL/authorization']}",
        "{'status': 'invalid', 'authorizations': [], 'error': {}}"})
    void anEmptyErrorFailsTheOrder(String order) throws Exception {
        authority.pollRetryAfter = "86400";
        authority.validationError = BoulderModel.NO_TYPE;
        cluster.runFor(Duration.ZERO);
        authority.orderResponse = order;
        cluster.runFor(Duration.ofMinutes(2));
        assertThat(cluster.view().getProblem().getMessage()).endsWith("the authority gives no reason");

        authority.orderResponse = "";
        renew();
        assertThat(authority.orders).hasSize(2);
    }

    @Test
    void theRetryAfterOfAMalformedOrderDelaysNothing() throws Exception {
        authority.pollRetryAfter = "86400";
        authority.orderResponse = "{}";
        cluster.runFor(Duration.ZERO);
        assertThat(cluster.view().hasProblem()).isTrue();

        authority.orderResponse = "";
        cluster.runFor(Duration.ofMinutes(3));
        assertThat(cluster.view().hasCertificate()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"2160,24,false", "24,3,false", "24,3,true"})
    void abandonsAStuckOrder(int lifetimeHours, int limitHours, boolean pollsFail) throws Exception {
        authority.lifetime = Duration.ofHours(lifetimeHours);
        cluster.runFor(MINUTE);
        authority.issuanceTime = Duration.ofDays(90);
        renew();
        authority.issuanceTime = Duration.ZERO;
        if (pollsFail) {
            authority.refusals.put("/order", new Refusal("serverInternal", Instant.EPOCH));
        }
        cluster.advance(Duration.ofHours(limitHours).minusMinutes(10));
        cluster.runFor(MINUTE);
        assertThat(cluster.record().hasOrder()).isTrue();
        assertThat(authority.orders).hasSize(2);

        cluster.runFor(Duration.ofMinutes(15));
        authority.refusals.clear();
        cluster.runFor(Duration.ofMinutes(10));
        assertThat(authority.orders).hasSize(3);
        assertThat(cluster.events()).containsExactly("issued", "failed", "issued none");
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
        cluster.runFor(Duration.ofMinutes(3));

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

    @Test
    void replacesADeactivatedAccountForTheRenewal() throws Exception {
        authority.window = Optional.of(start.plus(Duration.ofDays(2)));
        cluster.runFor(Duration.ofDays(1));
        authority.deactivateAccounts();
        authority.beforeResponse = path -> {
            if (path.equals("/finalize")) {
                authority.window = Optional.of(start.plus(Duration.ofDays(70)));
            }
        };
        cluster.runFor(Duration.ofHours(26));

        assertThat(cluster.events()).containsExactly("issued", "failed", "issued none");
        assertThat(authority.accountCount()).isEqualTo(2);
    }

    @Test
    void aDeactivatedAccountGetsAnotherKeyAtOnce() throws Exception {
        cluster.runFor(MINUTE);
        AcmeAccount deactivated = cluster.account();
        authority.deactivateAccounts();
        renew();

        assertThat(cluster.account().getUrl()).isEmpty();
        assertThat(cluster.account().hasKey()).isTrue();
        assertThat(cluster.account().getKey()).isNotEqualTo(deactivated.getKey());
    }

    @Test
    void keepsTheAccountIfOnlyAnOrderIsUnauthorized() throws Exception {
        authority.refusals.put("/new-order", new Refusal("unauthorized", Instant.EPOCH));
        cluster.runFor(Duration.ofMinutes(20));

        assertThat(authority.orders).hasSize(3);
        assertThat(authority.paths).containsOnlyOnce("/account");
    }

    @Test
    void aRefusedContactAddressIsRetriedHourlyAndDelaysNoCertificate() throws Exception {
        cluster.runFor(MINUTE);
        authority.refusals.put("/registration", new Refusal("invalidContact", Instant.EPOCH));
        cluster.updateSettings("acme_email: 'ann@a.test'");
        renew();
        cluster.runFor(Duration.ofMinutes(90));
        assertThat(authority.paths).filteredOn("/registration"::equals).hasSize(2);
        assertThat(cluster.events()).containsExactly("issued", "issued");

        authority.refusals.clear();
        cluster.updateSettings("acme_email: 'bob@a.test'");
        cluster.runFor(MINUTE);
        assertThat(authority.accountUpdates).containsExactly("{\"contact\":[\"mailto:bob@a.test\"]}");
    }

    @Test
    void anotherExternalKeyReplacesTheAccountAndItsOrder() throws Exception {
        cluster.useAuthority(authority.directory());
        authority.validationTime = Duration.ofSeconds(30);
        cluster.runFor(Duration.ofSeconds(5));
        for (int i = 0; i < 2; i++) {
            cluster.updateSettings("acme_eab { id: 'kid' key: 'secret' }");
            cluster.runFor(MINUTE);
        }

        assertThat(authority.accountCount()).isEqualTo(2);
        assertThat(authority.orders).hasSize(2);
        assertThat(cluster.events()).containsExactly("issued");
    }

    @Test
    void keepsTheAccountWhileAnotherExternalKeyIsRefused() throws Exception {
        cluster.useAuthority(authority.directory());
        cluster.runFor(MINUTE);
        String url = cluster.account().getUrl();
        authority.refusals.put("/account", new Refusal("unauthorized", Instant.EPOCH));
        cluster.updateSettings("acme_eab { id: 'kid' key: 'secret' }");
        renew();
        assertThat(cluster.events()).containsExactly("issued", "issued");
        assertThat(cluster.account().getUrl()).isEqualTo(url);

        authority.refusals.clear();
        cluster.runFor(Duration.ofHours(1));
        assertThat(cluster.account().getUrl()).isNotEqualTo(url);
        assertThat(authority.paths).filteredOn("/account"::equals).hasSize(3);
        assertThat(authority.accountCount()).as("the retry has the same key").isEqualTo(2);
    }

    @Test
    void returningToTheAccountsExternalKeyRegistersNothing() throws Exception {
        cluster.useAuthority(authority.directory());
        cluster.updateSettings("acme_eab { id: 'kid' key: 'secret' }");
        cluster.runFor(MINUTE);
        AcmeAccount working = cluster.account();
        authority.refusals.put("/account", new Refusal("unauthorized", Instant.EPOCH));
        for (String key : List.of("typo", "secret")) {
            cluster.updateSettings("acme_eab { id: 'kid' key: '" + key + "' }");
            cluster.runFor(MINUTE);
        }

        assertThat(cluster.account()).isEqualTo(working);
        assertThat(authority.paths).filteredOn("/account"::equals).hasSize(2);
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

    @ParameterizedTest
    @CsvSource({"PT1M, 49", "PT6H, 9", "P7D, 3"})
    void queriesTheWindowWhenTheAuthorityAsksButBetweenHourlyAndDaily(Duration delay, int queries) throws Exception {
        authority.window = Optional.of(start.plus(Duration.ofDays(70)));
        authority.beforeResponse = _ -> authority.pollRetryAfter =
                DateTimeFormatter.RFC_1123_DATE_TIME.format(cluster.now().plus(delay).atOffset(ZoneOffset.UTC));
        cluster.runFor(Duration.ofDays(2).plusMinutes(30));

        assertThat(authority.paths).filteredOn("/renewal"::equals).hasSize(queries);
    }

    @ParameterizedTest
    @CsvSource({"serverInternal, 4", "malformed, 1"})
    void repeatsAQueryOfTheWindowAfterAnHourIfItsFailureIsTemporary(String error, int queries) throws Exception {
        authority.window = Optional.of(start.plus(Duration.ofDays(70)));
        authority.refusals.put("/renewal", new Refusal(error, Instant.EPOCH));
        cluster.runFor(Duration.ofMinutes(210));

        assertThat(authority.paths).filteredOn("/renewal"::equals).hasSize(queries);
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

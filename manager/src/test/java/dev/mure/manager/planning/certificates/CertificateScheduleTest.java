package dev.mure.manager.planning.certificates;

import static dev.mure.manager.certificates.DomainFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.mure.features.ProtoTime;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.ServerCertificate;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateScheduleTest {

    private static final String DIRECTORY = CertificateSource.DEFAULT_DIRECTORY;

    private final DomainFixture cluster = new DomainFixture();
    private final Instant now = cluster.now();

    /** Stores a record in which {@code @5} stands for the time in five minutes. */
    private void store(String name, String text) throws TextFormat.ParseException {
        String expanded = Pattern.compile("@(-?[0-9]+)").matcher(text.replace("CA", "'" + DIRECTORY + "'"))
                .replaceAll(time -> "{seconds: " + (now.getEpochSecond() + 60 * Long.parseLong(time.group(1))) + "}");
        cluster.apply(CertificateObjects.put(name, TextFormat.parse(expanded, DomainCertificate.class)));
    }

    private String next() {
        return new CertificateSchedule(cluster.state(), now).next(NAME)
                .map(step -> step.action() + " " + Math.max(0, Duration.between(now, step.at()).toMinutes()))
                .orElse("");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            auto     | ""                                                                   | ORDER 0
            auto     | next_attempt @2 next_order @7                                        | ORDER 7
            auto     | current {source: CA renew_at @50}                                    | ORDER 50
            auto     | current {source: 'internal' renew_at @50}                            | ORDER 0
            auto     | current {source: CA renew_at @50 next_renewal_check @9}              | CHECK_RENEWAL 9
            auto     | current {source: CA renew_at @50 not_before @-40 not_after @60}      | RECONCILE 35
            auto     | current {source: CA renew_at @50} problem {kind: FAILED}             | RECONCILE 0
            auto     | order {directory: CA} next_attempt @1                                | CONTINUE_ORDER 1
            auto     | order {directory: CA} current {source: CA renew_at @50}              | CONTINUE_ORDER 0
            auto     | order {directory: 'https://other.test'}                              | RECONCILE 0
            auto     | order {directory: CA account: 'https://ca.test/replaced'}            | RECONCILE 0
            auto     | recent_orders [@-61, @-3, @-2, @-1]                                  | ORDER 0
            auto     | recent_orders [@-50, @-3, @-2, @-1]                                  | RECONCILE 0
            auto     | recent_orders [@-50, @-3, @-2, @-1] problem {kind: FAILED}           | ORDER 10
            auto     | recent_issuances [@-80, @-4, @-3, @-2, @-1] problem {kind: FAILED}   | ORDER 10000
            internal | next_order @7                                                        | ISSUE_INTERNAL 0
            internal | current {source: 'internal' renew_at @50}                            | ISSUE_INTERNAL 50
            off      | probe_token: 'token'                                                 | RECONCILE 0
            off      | current {pem: 'key' not_after @500} recent_orders [@-1]              | DELETE 500
            off      | current {not_after @500} recent_orders [@-1]                         | DELETE 179
            off      | recent_issuances [@-80]                                              | DELETE 10000
            """)
    void choosesTheNextStep(String tls, String record, String step) throws Exception {
        cluster.useLetsEncrypt();
        cluster.put("shop", NAME + ":8080,tls=" + tls);
        store(NAME, record);

        assertThat(next()).isEqualTo(step);
    }

    @ParameterizedTest
    @CsvSource({"249,ORDER 0", "250,ORDER 170"})
    void limitsTheOrdersOfAllNamesIncludingUnusedOnes(int orders, String step) throws Exception {
        cluster.useLetsEncrypt();
        cluster.put("shop", NAME + ":8080");
        store(NAME, "problem {kind: RATE_LIMITED}");
        store("other.test", "recent_orders @-10 ".repeat(orders));

        assertThat(next()).isEqualTo(step);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            https://ACME-v02.api.letsencrypt.org:443/directory,     ORDER 10000
            https://acme-staging-v02.api.letsencrypt.org/directory, ORDER 0
            https://acme-v02.api.letsencrypt.org.test/directory,    ORDER 0
            https://ca.test/dir,                                    ORDER 0
            """)
    void limitsOnlyLetsEncrypt(String directory, String step) throws Exception {
        cluster.updateSettings("acme_terms_agreed: true acme_directory: '" + directory + "'");
        cluster.put("shop", NAME + ":8080");
        store(NAME, "problem {kind: FAILED} recent_orders [@-4, @-3, @-2, @-1]"
                + " recent_issuances [@-80, @-4, @-3, @-2, @-1]");

        assertThat(next()).isEqualTo(step);
    }

    @ParameterizedTest
    @CsvSource({"2160,1440", "1080,720", "160,80"})
    void renewsShortLivedCertificatesEarlier(int lifetimeHours, int renewalHours) {
        DomainCertificate issued = new CertificateProgress(DomainCertificate.getDefaultInstance(), now)
                .issued(ServerCertificate.newBuilder().setPem(ByteString.copyFromUtf8("key"))
                        .setNotBefore(ProtoTime.toTimestamp(now))
                        .setNotAfter(ProtoTime.toTimestamp(now.plus(Duration.ofHours(lifetimeHours)))).build());

        assertThat(ProtoTime.toInstant(issued.getCurrent().getRenewAt()))
                .isEqualTo(now.plus(Duration.ofHours(renewalHours)));
    }
}

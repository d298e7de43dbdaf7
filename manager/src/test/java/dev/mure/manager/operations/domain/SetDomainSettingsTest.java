package dev.mure.manager.operations.domain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.certificates.DomainFixture;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.DomainSettingsUpdate;
import dev.mure.v1.NodeDescription;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SetDomainSettingsTest {

    private final DomainFixture cluster = new DomainFixture();

    private DomainSettings update(String text) throws Exception {
        cluster.updateSettings(text);
        return CertificateSource.settings(cluster.state());
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '"', textBlock = """
            acme_directory: 'http://ca.test/dir',          acme-directory
            acme_directory: 'https://ann:pass@ca.test/',   acme-directory
            acme_directory: 'https:// ca',                 acme-directory
            acme_email: 'ann',                             acme-email
            acme_email: 'ann@a.test?subject=x',            acme-email
            acme_eab { key: 'secret' },                    acme-eab-key-id
            acme_eab { id: 'a b' key: 'secret' },          acme-eab-key-id
            acme_eab { id: 'kid' },                        acme-eab-key-file
            acme_roots: 'roots.pem',                       acme-roots
            trusted_proxies: '10',                         trusted-proxy
            trusted_proxies: '10.0.0.0/33',                trusted-proxy
            trusted_proxies: '::1/129',                    trusted-proxy
            trusted_proxies: '::ffff:10.0.0.1/128',        trusted-proxy
            trusted_proxies: 'proxy.test',                 trusted-proxy
            proxy_protocol: true,                          proxy-protocol
            """)
    void rejectsAnInvalidValue(String text, String setting) {
        assertThatThrownBy(() -> update("set_trusted_proxies: true " + text)).isInstanceOf(RejectedException.class)
                .hasMessageStartingWith(setting + ": ");
    }

    @Test
    void rejectsTheProxyProtocolWhileAHeldAgentServesDomains() throws Exception {
        String enable = "set_trusted_proxies: true trusted_proxies: '10.0.0.1' proxy_protocol: true";
        cluster.addNode("previous", NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.MINIMUM).setHttpPort(80));
        assertThat(update(enable).getProxyProtocol()).isTrue();

        cluster.addNode("held", NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.MINIMUM - 1).setHttpPort(80));

        assertThat(update("proxy_protocol: false").getProxyProtocol()).isFalse();
        assertThatThrownBy(() -> update(enable))
                .hasMessage("proxy-protocol: needs a newer agent on held: upgrade Mure there first");
    }

    @Test
    void rejectsAProtectionThatAHeldAgentWouldNotApply() throws Exception {
        cluster.addNode("without-domains", NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.MINIMUM - 1));
        cluster.addNode("previous", NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.MINIMUM).setHttpPort(80));
        cluster.put("shop", "a.test:80,tls=off,allow=::1");

        cluster.addNode("held", NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.MINIMUM - 1).setHttpPort(80));

        cluster.put("shop", "a.test:81,tls=off,allow=::1");
        cluster.put("blog", "b.test:80,tls=off");
        assertThatThrownBy(() -> cluster.put("blog", "b.test:80,tls=off,allow=::1"))
                .hasMessageContaining("domain b.test: its protection: needs a newer agent on held:");
    }

    @Test
    void sortsTheProxies() throws Exception {
        assertThat(update("set_trusted_proxies: true trusted_proxies: ['2001:DB8::/32', '10.0.0.1', '10.0.0.1']")
                .getTrustedProxiesList()).containsExactly("10.0.0.1", "2001:db8::/32");
    }

    @Test
    void theAgreementHoldsForOneAuthority() throws Exception {
        update("acme_terms_agreed: true");

        assertThat(update("acme_directory: '" + CertificateSource.DEFAULT_DIRECTORY + "'").getAcmeTermsAgreed())
                .isTrue();
        assertThat(update("acme_directory: 'https://a.test/dir'").getAcmeTermsAgreed()).isFalse();
        assertThat(update("acme_directory: 'https://b.test/dir' acme_terms_agreed: true").getAcmeTermsAgreed())
                .isTrue();
    }

    @Test
    void anExternalKeyBelongsToOneAuthorityAndIsNotInTheSettings() throws Exception {
        DomainSettings settings = update("acme_directory: 'https://a.test/dir' acme_eab { id: 'kid' key: 'secret' }");
        assertThat(settings.getAcmeEabKeyId()).isEqualTo("kid");
        assertThat(cluster.state().cluster().orElseThrow().toString()).doesNotContain("secret");
        assertThat(cluster.account().getExternalKey().getKey().toStringUtf8()).isEqualTo("secret");

        assertThat(update("acme_directory: 'https://b.test/dir'").getAcmeEabKeyId()).isEmpty();
        assertThat(update("acme_directory: 'https://a.test/dir'").getAcmeEabKeyId()).isEqualTo("kid");
        assertThat(update("acme_eab {}").getAcmeEabKeyId()).isEmpty();
        assertThat(cluster.account().hasExternalKey()).isFalse();
    }

    @Test
    void letsEncryptTakesNoExternalKey() throws Exception {
        String key = "acme_eab { id: 'kid' key: 'secret' }";
        assertThatThrownBy(() -> update(key)).hasMessageContaining("add --acme-directory");

        update("acme_directory: 'https://a.test/dir' " + key);
        assertThatThrownBy(() -> update("acme_directory: '' " + key)).hasMessageContaining("add --acme-directory");
    }

    @Test
    void neverStoresAKeyAmongTheRoots() throws Exception {
        String pem = cluster.certificateFor("ca.test").toStringUtf8().replace("\n", "\\n");

        assertThatThrownBy(() -> update("acme_roots: '" + pem + "'")).hasMessageContaining("only certificates");
        assertThat(update("acme_roots: '" + pem.substring(0, pem.indexOf("-----BEGIN PRIVATE")) + "'").getAcmeRoots())
                .startsWith("-----BEGIN CERTIFICATE-----");
    }

    @Test
    void aTrustedProxyThatIncludesTasksWarns() {
        DomainSettingsUpdate update = DomainSettingsUpdate.newBuilder().setSetTrustedProxies(true)
                .addTrustedProxies("10.0.0.5").addTrustedProxies("10.0.0.0/8").build();

        assertThat(new SetDomainSettings(update).warnings(cluster.state())).singleElement().asString()
                .contains("10.0.0.0/8", "pass every allow list");
    }
}

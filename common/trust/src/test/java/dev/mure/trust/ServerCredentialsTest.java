package dev.mure.trust;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.mure.node.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Random;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ServerCredentialsTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Random RANDOM = new Random(1);
    private static final CertificateAuthority CA = CertificateAuthority.createForDomains("cluster", RANDOM, NOW);
    private static final ServerCredentials SHOP = CA.issueForDomain("*.example.com", RANDOM, NOW);
    private static final String LEAF = Certificates.toPem(Certificates.encoded(SHOP.chain().getFirst()));
    private static final String ROOT = Certificates.toPem(Certificates.encoded(CA.root().certificate()));
    private static final String KEY = Pem.encode("PRIVATE KEY", SHOP.key().getEncoded());

    private static ServerCredentials parse(String pem) {
        return ServerCredentials.parse(pem.getBytes(UTF_8));
    }

    private static String withoutPkcs8(String label, PrivateKey key) throws IOException {
        return Pem.encode(label,
                PrivateKeyInfo.getInstance(key.getEncoded()).parsePrivateKey().toASN1Primitive().getEncoded());
    }

    static List<String> layouts() throws IOException {
        return List.of(LEAF + ROOT + KEY, KEY + ROOT + LEAF, '\uFEFF' + (LEAF + KEY + ROOT).replace("\n", "\r\n"),
                "Bag Attributes\n" + LEAF + LEAF + ROOT + Pem.encode("EC PARAMETERS", new byte[1])
                        + withoutPkcs8("EC PRIVATE KEY", SHOP.key()));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("layouts")
    void sortsTheBlocksOfAnyLayout(String pem) {
        assertThat(new String(parse(pem).toPem(), UTF_8)).isEqualTo(LEAF + ROOT + KEY);
    }

    @Test
    void readsAnRsaKeyInPkcs1() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        KeyPair keys = generator.generateKeyPair();
        X500Name name = new X500Name("CN=shop.example.com");
        byte[] certificate = new JcaX509v3CertificateBuilder(name, BigInteger.ONE, Date.from(NOW), Date.from(NOW), name,
                keys.getPublic()).build(new JcaContentSignerBuilder("SHA256withRSA").build(keys.getPrivate()))
                .getEncoded();

        ServerCredentials parsed =
                parse(withoutPkcs8("RSA PRIVATE KEY", keys.getPrivate()) + Certificates.toPem(certificate));

        assertThat(parsed.key()).isEqualTo(keys.getPrivate());
        assertThat(parsed.covers("shop.example.com")).as("a common name counts").isFalse();
    }

    static List<Arguments> unusable() {
        return List.of(arguments("", "0 certificate(s) and 0 key(s)"),
                arguments(LEAF, "1 certificate(s) and 0 key(s)"),
                arguments(LEAF + KEY + KEY, "2 key(s)"),
                arguments(ROOT + KEY, "not the RSA or ECDSA key"),
                arguments(LEAF + Pem.encode("EC PRIVATE KEY", new byte[9]), "not the RSA or ECDSA key"),
                arguments(LEAF + KEY.replace("PRIVATE", "ENCRYPTED PRIVATE"), "is encrypted"),
                arguments(Certificates.toPem(new byte[9]) + KEY, "certificate 1 is malformed"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("unusable")
    void rejectsUnusableContent(String pem, String reason) {
        assertThatThrownBy(() -> parse(pem)).isInstanceOf(IllegalArgumentException.class).hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource({"shop.example.com,true", "*.example.com,true", "example.com,false", "a.shop.example.com,false"})
    void aWildcardCoversOneLabel(String name, boolean covered) {
        assertThat(SHOP.covers(name)).isEqualTo(covered);
    }

    @Test
    void showsOnlyItsNames() {
        assertThat(SHOP).hasToString("ServerCredentials[*.example.com]");
    }
}

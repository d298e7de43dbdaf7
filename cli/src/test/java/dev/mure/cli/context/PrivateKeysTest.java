package dev.mure.cli.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.node.Pem;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrivateKeysTest {

    /** A key in the format of {@code openssl ecparam -name prime256v1 -genkey}. */
    private static final String ECPARAM_PEM = """
            -----BEGIN EC PARAMETERS-----
            BggqhkjOPQMBBw==
            -----END EC PARAMETERS-----
            -----BEGIN EC PRIVATE KEY-----
            MHcCAQEEIJMs0p7xgQ2Iag/Oc7ciQ14RfhDGRkukNlJnug/ph/EhoAoGCCqGSM49
            AwEHoUQDQgAEm6wdUtyleoQCkZ+SlNK4D2MOTashg0CANfom/GgNu1gK60rKb6KH
            AkkaQ9gSYjIVCEgtteT6LVQqIBKasupn0g==
            -----END EC PRIVATE KEY-----
            """;
    /** The same key in the format of {@code openssl pkey}. */
    private static final String PKEY_PEM = """
            -----BEGIN PRIVATE KEY-----
            MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgkyzSnvGBDYhqD85z
            tyJDXhF+EMZGS6Q2Ume6D+mH8SGhRANCAASbrB1S3KV6hAKRn5KU0rgPYw5NqyGD
            QIA1+ib8aA27WArrSspvoocCSRpD2BJiMhUISC215PotVCogEpqy6mfS
            -----END PRIVATE KEY-----
            """;

    @Test
    void readsAKeyInOpensslEcparamFormat() throws GeneralSecurityException {
        assertThat(privateValue(ECPARAM_PEM)).isEqualTo(privateValue(PKEY_PEM));
    }

    private static BigInteger privateValue(String pem) throws GeneralSecurityException {
        byte[] encoded = PrivateKeys.parse(pem).getFirst();
        return ((ECPrivateKey) KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(encoded))).getS();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "ENCRYPTED PRIVATE KEY | the private key is encrypted: decrypt it with 'openssl pkey -in FILE -out CLEAR'",
        "RSA PRIVATE KEY | the private key is an RSA key: it must be an ECDSA P-256 key",
        "EC PRIVATE KEY | the private key uses a different curve: it must be an ECDSA P-256 key"})
    void rejectsAnUnusableKeyWithAdvice(String label, String message) {
        String pem = Pem.encode(label, new byte[]{1, 2, 3});
        assertThatThrownBy(() -> PrivateKeys.parse(pem)).isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(message);
    }
}

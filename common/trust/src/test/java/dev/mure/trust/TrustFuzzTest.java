package dev.mure.trust;

import dev.mure.node.DataDirectory;
import dev.mure.testing.Fuzz;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes the parsers of input from unauthenticated peers and from a possibly corrupt disk. */
@Timeout(600)
@Tag("random")
class TrustFuzzTest {

    private final TestCa cluster = new TestCa();
    private final Credentials credentials = cluster.credentials("m1", NodeRole.MANAGER);

    @TempDir
    Path directory;

    @Test
    void joinTokens() {
        List<String> valid =
                List.of(JoinToken.of(cluster.authority.root(), JoinToken.newSecret(cluster.random)).text());
        Fuzz.allowing(IllegalArgumentException.class).fuzzStrings(valid, JoinToken::parse);
    }

    @Test
    void certificateRequests() {
        Fuzz.allowing(IllegalArgumentException.class)
                .fuzzBytes(List.of(CertificateRequest.encode(NodeKey.generate(),
                        ServerNames.of(List.of("manager1", "10.0.0.1")))), CertificateRequest::parse);
    }

    @Test
    void operatorKeys() {
        KeyPair keys = NodeKey.generate();
        Fuzz.allowing(IllegalArgumentException.class).fuzzBytes(List.of(keys.getPublic().getEncoded()),
                OperatorKey::parse);
    }

    @Test
    void certificatesAndPeerIdentities() {
        Fuzz.allowing(CertificateException.class)
                .fuzzBytes(List.of(Certificates.encoded(credentials.certificate()), credentials.root().encoded()),
                        der -> PeerIdentity.of(Certificates.parse(der)));
    }

    @Test
    void caKeys() {
        byte[] root = cluster.authority.root().encoded();
        Fuzz.allowing(GeneralSecurityException.class).fuzzBytes(List.of(cluster.authority.encodedKey()),
                key -> CertificateAuthority.parse(root, key));
    }

    @Test
    void credentialFiles() throws IOException {
        CredentialFile file = new CredentialFile(DataDirectory.open(directory));
        file.write(credentials);
        Fuzz.allowing(IOException.class).fuzzStrings(List.of(Files.readString(file.path())), Fuzz.runs() / 4, text -> {
            Files.write(file.path(), text.getBytes(StandardCharsets.UTF_8));
            file.read();
        });
    }
}

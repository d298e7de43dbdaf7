package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a real manager's ports expose to a client without a certificate. */
@Tag("long")
@Tag("security")
@Order(SharedCluster.POOLED_ORDER)
class EncryptedPortsIT {

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    private static final int TIMEOUT_MILLIS = 10_000;

    @ParameterizedTest
    @ValueSource(strings = {"grpc", "raft"})
    void doesNotRespondInPlaintext(String port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port(port))) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().write(new byte[]{0, 0, 0, 4, 0, 0, 0, 0, 0});
            byte[] response = new byte[9];
            int length = readIgnoringErrors(socket, response);
            // An HTTP/2 server would start with a SETTINGS frame: type 4 in the fourth byte.
            assertThat(length < response.length || response[3] != 4).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"grpc", "raft"})
    void rejectsOlderTlsVersions(String port) {
        assertThatThrownBy(() -> {
            try (SSLSocket socket = connect(port)) {
                socket.setEnabledProtocols(new String[]{"TLSv1.2"});
                socket.startHandshake();
            }
        }).isInstanceOf(SSLException.class);
    }

    @Test
    void raftPortRequiresAClientCertificate() {
        assertThatThrownBy(() -> {
            try (SSLSocket socket = connect("raft")) {
                socket.startHandshake();
                // In TLS 1.3, the client receives the rejection only after its side of the handshake has completed.
                int _ = socket.getInputStream().read();
            }
        }).isInstanceOf(IOException.class).hasMessageContaining("certificate");
    }

    @Test
    void grpcPortPresentsItsCertificateAndRoot() throws Exception {
        try (SSLSocket socket = connect("grpc")) {
            socket.startHandshake();
            assertThat(socket.getSession().getProtocol()).isEqualTo("TLSv1.3");
            X509Certificate presented = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            assertThat(presented.getSubjectX500Principal().getName()).contains("OU=mure-manager");
            assertThat(socket.getSession().getPeerCertificates()).hasSize(2);
        }
    }

    private static int readIgnoringErrors(Socket socket, byte[] response) {
        try {
            return socket.getInputStream().readNBytes(response, 0, response.length);
        } catch (IOException e) {
            return 0;
        }
    }

    private static SSLSocket connect(String port) throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[]{new TrustAllManager()}, null);
        SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port(port));
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }

    private static int port(String name) {
        ManagerNode manager = SHARED.get().manager("m1");
        return name.equals("grpc") ? manager.grpcPort() : manager.raftPort();
    }

    /** Trusts every server, because the test only inspects the certificates. */
    private static final class TrustAllManager implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {
            throw new UnsupportedOperationException("only for a client");
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {
            // Accept any certificate.
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}

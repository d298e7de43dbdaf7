package dev.mure.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class TrustFailureReasonTest {

    @Test
    void findsTheReasonBeneathTheSslEnginesException() {
        SSLHandshakeException handshakeFailure = new SSLHandshakeException("General problem");
        handshakeFailure.initCause(new CertificateException("node x is no manager"));
        assertThat(TrustFailureReason.find(new IOException(handshakeFailure))).contains("node x is no manager");
    }

    @Test
    void isEmptyForOtherFailures() {
        assertThat(TrustFailureReason.find(new IOException("refused"))).isEmpty();
        assertThat(TrustFailureReason.find(null)).isEmpty();
    }
}

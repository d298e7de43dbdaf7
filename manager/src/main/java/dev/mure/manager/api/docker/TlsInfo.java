package dev.mure.manager.api.docker;

import dev.mure.node.Pem;
import dev.mure.node.template.TemplateObject;
import dev.mure.trust.Certificates;
import dev.mure.v1.RootView;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;

/** Renders the root certificate as the {@code TLSInfo} of the swarm and of nodes. */
final class TlsInfo {

    private TlsInfo() {}

    static TemplateObject of(RootView root) {
        byte[] der = root.getCertificate().toByteArray();
        X509Certificate certificate;
        try {
            certificate = Certificates.parse(der);
        } catch (CertificateException e) {
            throw new IllegalStateException("the cluster's root certificate is invalid", e);
        }
        Base64.Encoder base64 = Base64.getEncoder();
        return new TemplateObject()
                .put("TrustRoot", Pem.encode(Pem.CERTIFICATE, der))
                .put("CertIssuerSubject", base64.encodeToString(certificate.getSubjectX500Principal().getEncoded()))
                .put("CertIssuerPublicKey", base64.encodeToString(certificate.getPublicKey().getEncoded()));
    }
}

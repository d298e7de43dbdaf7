package dev.mure.trust;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.Map;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/**
 * The subject of a certificate, as set by the CA.
 *
 * @param name CN
 * @param unit OU; empty if absent
 * @param organisation O
 */
record CertificateSubject(String name, String unit, String organisation) {

    /**
     * Parses the subject of a certificate.
     *
     * @throws CertificateException if the subject has no name or no cluster id
     */
    static CertificateSubject of(X509Certificate certificate) throws CertificateException {
        Map<String, String> parts = new HashMap<>();
        try {
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                parts.put(part.getType(), part.getValue().toString());
            }
        } catch (InvalidNameException e) {
            throw new CertificateException("the subject of the certificate can't be read", e);
        }
        CertificateSubject subject = new CertificateSubject(parts.getOrDefault("CN", ""), parts.getOrDefault("OU", ""),
                parts.getOrDefault("O", ""));
        if (subject.name.isEmpty() || subject.organisation.isEmpty()) {
            throw new CertificateException("the certificate names no node or no cluster");
        }
        return subject;
    }
}

package dev.mure.manager.operations.domain;

import com.google.protobuf.ByteString;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.trust.PasswordFile;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.Domain;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.util.List;
import java.util.function.Function;

/** Checks that the secrets that domains refer to exist and have usable content. */
public final class DomainSecrets {

    private DomainSecrets() {}

    /** Checks the secrets of one domain. */
    static void check(ClusterState state, Domain domain) throws RejectedException {
        if (!domain.getCertificate().isEmpty()) {
            checkContent(state, domain, domain.getCertificate(),
                    content -> parseCertificate(content, domain.getName()));
        }
        if (!domain.getBasicAuth().isEmpty()) {
            checkContent(state, domain, domain.getBasicAuth(), content -> PasswordFile.parse(content.toByteArray()));
        }
    }

    /** Checks all domains that use a secret, in a state in which the secret has its new content. */
    public static void checkUsers(ClusterState state, String secret) throws RejectedException {
        for (ServiceDomain user : ServiceDomain.all(state).filter(served -> served.usesSecret(secret)).toList()) {
            check(state, user.domain());
        }
    }

    private static void checkContent(ClusterState state, Domain domain, String name, Function<ByteString, ?> parser)
            throws RejectedException {
        String subject = "domain " + domain.getName() + domain.getPath() + ": secret " + name;
        NamedObject secret = state.objectNamed(KindCase.SECRET, name)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                        subject + " not found: 'mure secret ls' lists the existing ones"));
        try {
            Object _ = parser.apply(secret.getSecret().getData());
        } catch (IllegalArgumentException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, subject + ": " + e.getMessage());
        }
    }

    /**
     * Parses the content of a secret as the certificate of a name.
     *
     * @throws IllegalArgumentException with a one-line reason
     */
    public static ServerCredentials parseCertificate(ByteString content, String name) {
        ServerCredentials credentials = ServerCredentials.parse(content.toByteArray());
        if (!credentials.covers(name)) {
            List<String> names = credentials.names();
            throw new IllegalArgumentException("the certificate is for " + (names.isEmpty()
                    ? "no DNS name"
                    : SpecValidation.quoteIfNeeded(names.getFirst())
                            + (names.size() > 1 ? " and " + (names.size() - 1) + " more" : ""))
                    + ": use one that has " + name + " as a subject alternative name");
        }
        return credentials;
    }
}

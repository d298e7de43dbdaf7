package dev.mure.manager.certificates;

import com.google.protobuf.ByteString;
import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.operations.domain.DomainSecrets;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.CertificateProgress;
import dev.mure.manager.planning.certificates.CertificateSchedule;
import dev.mure.manager.planning.certificates.CertificateSource;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Certificates;
import dev.mure.trust.ServerCredentials;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.InternalAuthority;
import dev.mure.v1.Mutation;
import dev.mure.v1.ServerCertificate;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the certificate steps that involve no other host. */
record LocalSteps(CertificateStore store, RandomGenerator random) {

    private static final Logger log = LoggerFactory.getLogger(LocalSteps.class);

    void reconcile(String name) throws StepAbortedException, InterruptedException {
        Instant now = store.now();
        store.apply(pending -> CertificateObjects.putIfChanged(pending, name,
                new CertificateSchedule(pending, now).reconciled(name)));
    }

    void delete(String name) throws StepAbortedException, InterruptedException {
        store.apply(pending -> CertificateSource.byName(pending).containsKey(name)
                ? List.of()
                : List.of(CertificateObjects.remove(name)));
    }

    /** Requests are checked for unusable secrets, but the rollback of a stack can still restore one. */
    void readSecret(ClusterState state, String name, CertificateSource source)
            throws StepAbortedException, InterruptedException {
        ServerCredentials credentials;
        try {
            credentials = DomainSecrets.parseCertificate(
                    CertificateSource.secretContent(state, source.id()).orElse(ByteString.EMPTY), name);
        } catch (IllegalArgumentException e) {
            ServerCertificate unusable = ServerCertificate.newBuilder().setSource(source.id()).build();
            store.update(name, progress -> new CertificateProgress(progress.issued(unusable), progress.now())
                    .withProblem(DomainProblem.Kind.FAILED, "the secret is unusable: " + e.getMessage()));
            return;
        }
        ServerCertificate dates = CertificateStore.toStored(source, credentials).clearPem().build();
        store.update(name, progress -> progress.issued(dates));
    }

    void issueInternal(ClusterState state, String name, CertificateSource source)
            throws StepAbortedException, InterruptedException {
        ServerCertificate issued =
                CertificateStore.toStored(source, authority(state).issueForDomain(name, random, store.now())).build();
        store.update(name, progress -> progress.issued(issued));
        log.info("Certificate issued: name {}, source {}", name, source.id());
    }

    private CertificateAuthority authority(ClusterState state) throws StepAbortedException, InterruptedException {
        InternalAuthority stored = CertificateObjects
                .authority(CertificateObjects.authority(state).isPresent() ? state : createAuthority(state))
                .orElseThrow();
        try {
            return CertificateAuthority.parse(stored.getRootCertificate().toByteArray(),
                    stored.getRootKey().toByteArray());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the stored internal authority is malformed", e);
        }
    }

    private ClusterState createAuthority(ClusterState state) throws StepAbortedException, InterruptedException {
        CertificateAuthority created =
                CertificateAuthority.createForDomains(state.cluster().orElseThrow().getId(), random, store.now());
        Mutation put = CertificateObjects.putAuthority(InternalAuthority.newBuilder()
                .setRootCertificate(ByteString.copyFrom(Certificates.encoded(created.root().certificate())))
                .setRootKey(ByteString.copyFrom(created.encodedKey()))
                .build());
        return store.apply(pending -> CertificateObjects.authority(pending).isPresent() ? List.of() : List.of(put));
    }
}

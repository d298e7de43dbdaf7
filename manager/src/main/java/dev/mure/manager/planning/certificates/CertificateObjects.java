package dev.mure.manager.planning.certificates;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AcmeAccount;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.InternalAuthority;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.util.List;
import java.util.Optional;

/** Reads and writes the named objects that domains need. Their ids are derived from their names. */
public final class CertificateObjects {

    private static final String CERTIFICATE_PREFIX = "certificate:";
    private static final String ACCOUNT_PREFIX = "acme-account:";
    private static final String AUTHORITY_ID = "internal-authority";

    private CertificateObjects() {}

    public static List<NamedObject> all(ClusterState state) {
        return state.hasNamedObjects(KindCase.CERTIFICATE) ? state.objects(KindCase.CERTIFICATE) : List.of();
    }

    /** Returns the record of a name; an empty one if none is stored. */
    public static DomainCertificate record(ClusterState state, String name) {
        return state.object(CERTIFICATE_PREFIX + name).map(NamedObject::getCertificate)
                .orElseGet(DomainCertificate::getDefaultInstance);
    }

    public static Mutation put(String name, DomainCertificate record) {
        return put(NamedObject.newBuilder().setId(CERTIFICATE_PREFIX + name).setName(name).setCertificate(record));
    }

    /** Returns the mutations that store a record; none if it is unchanged. */
    public static List<Mutation> putIfChanged(ClusterState state, String name, DomainCertificate record) {
        return record.equals(record(state, name)) ? List.of() : List.of(put(name, record));
    }

    public static Mutation remove(String name) {
        return Mutation.newBuilder().setRemoveObject(CERTIFICATE_PREFIX + name).build();
    }

    public static Optional<AcmeAccount> account(ClusterState state, String directory) {
        return state.object(ACCOUNT_PREFIX + directory).map(NamedObject::getAcmeAccount);
    }

    public static Mutation putAccount(String directory, AcmeAccount account) {
        return put(
                NamedObject.newBuilder().setId(ACCOUNT_PREFIX + directory).setName(directory).setAcmeAccount(account));
    }

    public static Optional<InternalAuthority> authority(ClusterState state) {
        return state.object(AUTHORITY_ID).map(NamedObject::getInternalAuthority);
    }

    public static Mutation putAuthority(InternalAuthority authority) {
        return put(NamedObject.newBuilder().setId(AUTHORITY_ID).setName(AUTHORITY_ID).setInternalAuthority(authority));
    }

    private static Mutation put(NamedObject.Builder object) {
        return Mutation.newBuilder().setPutObject(object).build();
    }
}

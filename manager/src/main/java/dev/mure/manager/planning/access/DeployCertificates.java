package dev.mure.manager.planning.access;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;

/** Finds the records of deploy certificates. */
public final class DeployCertificates {

    private static final Duration WARNING_PERIOD = Duration.ofDays(7);
    private static final int ID_BYTES = 6;

    private DeployCertificates() {}

    /** Returns the deploy certificates that are not revoked, including expired ones. */
    public static List<ClientCertificate> all(ClusterState state) {
        return state.cluster().map(Cluster::getClientCertificatesList).orElse(List.of()).stream()
                .filter(certificate -> certificate.hasDeployScope() && !certificate.getRevoked()).toList();
    }

    /**
     * Returns the certificates that expire soon or have expired, the earliest first. A later certificate with the same
     * name and stack counts as a replacement.
     */
    public static List<ClientCertificate> expiring(ClusterState state, Instant now) {
        List<ClientCertificate> all = all(state);
        return all.stream()
                .filter(certificate -> now.isAfter(expiry(certificate).minus(warningPeriod(certificate))))
                .filter(certificate -> all.stream().noneMatch(other -> replaces(other, certificate)))
                .sorted(Comparator.comparing(DeployCertificates::expiry))
                .toList();
    }

    /** Returns the short id by which users refer to a certificate of any role. */
    public static String id(ByteString keyDigest) {
        return HexFormat.of().formatHex(keyDigest.substring(0, Math.min(ID_BYTES, keyDigest.size())).toByteArray());
    }

    public static Instant expiry(ClientCertificate certificate) {
        return Instant.ofEpochSecond(certificate.getNotAfter().getSeconds());
    }

    /** A short-lived certificate that a timer renews on time is no problem. */
    private static Duration warningPeriod(ClientCertificate certificate) {
        Duration third = Duration.ofSeconds(certificate.getRenewableFor().getSeconds() / 3);
        return certificate.hasRenewableFor() && third.compareTo(WARNING_PERIOD) < 0 ? third : WARNING_PERIOD;
    }

    private static boolean replaces(ClientCertificate newer, ClientCertificate older) {
        return newer.getName().equals(older.getName())
                && newer.getDeployScope().getStack().equals(older.getDeployScope().getStack())
                && expiry(newer).isAfter(expiry(older));
    }
}

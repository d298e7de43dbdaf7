package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Invocation;
import dev.mure.features.ProtoTime;
import dev.mure.v1.SetCertificateLifetimeRequest;
import dev.mure.v1.SetCertificateLifetimeResponse;

/** Applies the {@code --cert-expiry} flag. */
final class CertificateLifetime {
    private CertificateLifetime() {}

    static void set(Invocation invocation) {
        invocation.client().call(SetCertificateLifetimeRequest.newBuilder()
                .setRequest(invocation.newRequestId(0))
                .setLifetime(ProtoTime.toProto(invocation.flags().duration("--cert-expiry")))
                .build(), SetCertificateLifetimeResponse.getDefaultInstance());
    }
}

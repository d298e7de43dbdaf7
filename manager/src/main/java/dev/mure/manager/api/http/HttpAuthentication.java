package dev.mure.manager.api.http;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.grpc.AccessControl;
import io.grpc.Status;
import io.grpc.StatusException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;

/**
 * Identifies HTTP callers. A client on the Unix socket is an operator, because the file permissions control access; a
 * client on TCP is identified by its certificate.
 */
public final class HttpAuthentication implements ConnectBridge.Authenticator {

    private final AccessControl access;

    public HttpAuthentication(AccessControl access) {
        this.access = access;
    }

    @Override
    public Caller authenticate(Request request) throws StatusException {
        if (!(request.getConnectionMetaData().getLocalSocketAddress() instanceof InetSocketAddress)) {
            return Caller.LOCAL_OPERATOR;
        }
        EndPoint.SslSessionData tls =
                request.getConnectionMetaData().getConnection().getEndPoint().getSslSessionData();
        X509Certificate[] chain = tls == null ? null : tls.peerCertificates();
        if (chain == null || chain.length == 0) {
            throw Status.UNAUTHENTICATED.withDescription("a client certificate issued by this cluster is required")
                    .asException();
        }
        return access.admit(chain[0]);
    }
}

package dev.mure.manager.api.http;

import io.grpc.Status;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Locale;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Rejects cross-origin requests on the TCP listener (CSRF protection). A foreign page can make a browser that holds an
 * operator's certificate send requests, with forms or scripts, but cannot forge the Origin header. Requests on the Unix
 * socket are not checked.
 */
final class OriginCheck extends Handler.Wrapper {

    /** Wraps the server's handlers. */
    OriginCheck(Handler handler) {
        super(handler);
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        if (request.getConnectionMetaData().getLocalSocketAddress() instanceof InetSocketAddress
                && isCrossOrigin(request.getHeaders().get(HttpHeader.HOST),
                        request.getHeaders().get(HttpHeader.ORIGIN))) {
            JsonResponse.error(response, callback, Status.PERMISSION_DENIED
                    .withDescription("cross-origin requests (Origin header) are not allowed"));
            return true;
        }
        return super.handle(request, response, callback);
    }

    private static boolean isCrossOrigin(@Nullable String host, @Nullable String origin) {
        return origin != null && (host == null || !authority(origin).equals(host.toLowerCase(Locale.ROOT)));
    }

    private static String authority(String origin) {
        try {
            String authority = URI.create(origin).getRawAuthority();
            return authority == null ? "" : authority.toLowerCase(Locale.ROOT);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }
}

package dev.mure.agent.traffic.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The client of a sticky domain, identified by a cookie. Every node derives the same revision from it, so the cookie
 * is all the state there is.
 *
 * @param isNew true if the client has yet to be sent its cookie
 */
record Visitor(long id, boolean isNew) {
    private static final String COOKIE = "mure_visitor";
    private static final Pattern COOKIE_PATTERN = Pattern.compile("(?:^|[; ])" + COOKIE + "=([0-9a-f]{16})(?:$|;)");

    static Visitor of(HttpHeaders request) {
        for (String cookies : request.getAll(HttpHeaderNames.COOKIE)) {
            Matcher cookie = COOKIE_PATTERN.matcher(cookies);
            if (cookie.find()) {
                return new Visitor(HexFormat.fromHexDigitsToLong(cookie.group(1)), false);
            }
        }
        return new Visitor(ThreadLocalRandom.current().nextLong(), true);
    }

    /**
     * Returns a number from 0 to 1 that is fixed for a revision. A growing share therefore only ever moves a visitor
     * forward, and each release is first tried on other visitors.
     */
    double draw(long revision) {
        return new SplittableRandom(id + revision).nextDouble();
    }

    void addCookie(HttpHeaders response, boolean secure) {
        if (isNew) {
            response.add(HttpHeaderNames.SET_COOKIE, COOKIE + '=' + HexFormat.of().toHexDigits(id)
                    + "; Path=/; HttpOnly; SameSite=Lax" + (secure ? "; Secure" : ""));
        }
    }
}

package dev.mure.agent.traffic.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The client of a sticky domain, identified by a cookie. Every node derives the same revision from it, so nodes
 * store nothing.
 *
 * @param isNew true if the client has yet to be sent its cookie
 */
record Visitor(long id, boolean isNew) {
    private static final String COOKIE = "mure_visitor";
    private static final Pattern COOKIE_PATTERN = Pattern.compile("(?:^|[; ])(mure_\\w+)=([0-9a-f]{16})(?=$|;)");

    static Visitor of(HttpHeaders request) {
        OptionalLong id = readCookie(request, COOKIE);
        return new Visitor(id.orElseGet(ThreadLocalRandom.current()::nextLong), id.isEmpty());
    }

    static OptionalLong readCookie(HttpHeaders request, String name) {
        for (String cookies : request.getAll(HttpHeaderNames.COOKIE)) {
            Matcher cookie = COOKIE_PATTERN.matcher(cookies);
            while (cookie.find()) {
                if (cookie.group(1).equals(name)) {
                    return OptionalLong.of(HexFormat.fromHexDigitsToLong(cookie.group(2)));
                }
            }
        }
        return OptionalLong.empty();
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
            setCookie(response, COOKIE, id, secure);
        }
    }

    static void setCookie(HttpHeaders response, String name, long value, boolean secure) {
        response.add(HttpHeaderNames.SET_COOKIE, name + '=' + HexFormat.of().toHexDigits(value)
                + "; Path=/; HttpOnly; SameSite=Lax" + (secure ? "; Secure" : ""));
    }
}

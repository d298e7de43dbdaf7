package dev.mure.agent.traffic.http;

import dev.mure.features.ProtoTime;
import dev.mure.trust.PasswordFile;
import dev.mure.v1.Domain;
import dev.mure.v1.HostRoute;
import dev.mure.v1.RequestShare;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One domain of a service, prepared for routing requests.
 *
 * @param segments the segments of the domain's path, in lower case
 * @param passwords the password hashes by user; empty if the domain needs no password
 * @param allowed the ranges of the domain's allow list, if it has one
 */
record Site(Route route, Domain domain, List<String> segments,
        Optional<Map<String, String>> passwords, AddressRanges allowed, HttpHeaders headers, Duration timeout) {
    private static final Logger log = LoggerFactory.getLogger(Site.class);
    /** Includes the variants that only CDNs read. */
    private static final Pattern CACHE_CONTROL = Pattern.compile("(?i)(.*cache|surrogate|edge)-control");
    private static final Pattern EXPIRES = Pattern.compile("(?i)(x-accel-)?expires");

    static Site of(Route route, Domain domain, HostRoute host) {
        Duration timeout = ProtoTime.toDuration(domain.getTimeout());
        List<String> segments = Arrays.stream(domain.getPath().toLowerCase(Locale.ROOT).split("/")).skip(1).toList();
        return new Site(route, domain, segments,
                domain.getBasicAuth().isEmpty() ? Optional.empty() : Optional.of(passwords(domain, host)),
                new AddressRanges(domain.getAllowList()), headersOf(domain),
                timeout.isZero() ? HttpLimits.SILENCE_TIMEOUT : timeout);
    }

    /** Admits nobody if the secret is missing or unreadable. */
    private static Map<String, String> passwords(Domain domain, HostRoute host) {
        try {
            return host.getPasswordsList().stream()
                    .filter(secret -> secret.getName().equalsIgnoreCase(domain.getBasicAuth()))
                    .findFirst()
                    .map(secret -> PasswordFile.parse(secret.getData().toByteArray()))
                    .orElse(Map.of());
        } catch (IllegalArgumentException e) {
            log.warn("Cannot read secret {} of domain {}: {}", domain.getBasicAuth(), domain.getName(), e.getMessage());
            return Map.of();
        }
    }

    private static HttpHeaders headersOf(Domain domain) {
        HttpHeaders headers = new DefaultHttpHeaders();
        for (String header : domain.getHeaderList()) {
            int colon = header.indexOf(':');
            headers.add(header.substring(0, colon), header.substring(colon + 1).strip());
        }
        return headers;
    }

    /** Sets the domain's own headers in a response, but gives an error no lifetime in caches. */
    void setHeaders(HttpResponse response) {
        boolean isError = response.status().code() >= HttpResponseStatus.BAD_REQUEST.code();
        for (String name : headers.names()) {
            if (isError && CACHE_CONTROL.matcher(name).matches()) {
                response.headers().set(name, HttpHeaderValues.NO_STORE);
            } else if (!isError || !EXPIRES.matcher(name).matches()) {
                response.headers().set(name, headers.getAll(name));
            }
        }
    }

    boolean hasPassword() {
        return passwords.isPresent();
    }

    boolean hasAllowList() {
        return domain.getAllowCount() > 0;
    }

    /** Draws the revisions that a request should go to; empty if any will do. */
    Optional<Predicate<RouteTarget>> drawRevisions(Optional<Visitor> visitor) {
        if (!route.hasShare()) {
            return Optional.empty();
        }
        RequestShare share = route.getShare();
        double draw = visitor.map(known -> known.draw(share.getRevision()))
                .orElseGet(() -> ThreadLocalRandom.current().nextDouble());
        boolean inShare = draw < share.getFraction();
        return Optional.of(target -> (target.getRevision() == share.getRevision()) == inShare);
    }

    boolean matches(String canonicalPath) {
        String prefix = domain.getPath();
        return canonicalPath.startsWith(prefix)
                && (canonicalPath.length() == prefix.length() || canonicalPath.charAt(prefix.length()) == '/');
    }

    @Override
    public String toString() {
        return domain.getName() + domain.getPath();
    }
}

package dev.mure.manager.certificates;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mure.v1.DomainProblem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that a name leads to the cluster, by requesting a token from each of its addresses as an authority would. */
public final class DomainProbe {

    private static final int TRIES = 3;
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_ADDRESSES = 32;
    private static final int MAX_RESPONSE_BYTES = 16 << 10;
    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] ([0-9]{3})");

    /** The reason why a name may not lead to the cluster. */
    public record Failure(DomainProblem.Kind kind, String message) {}

    private final int port;

    /** @param port 80, except in tests */
    public DomainProbe(int port) {
        this.port = port;
    }

    /** Returns the failure; empty if the name leads to the cluster. */
    public Optional<Failure> run(String name, String token) throws InterruptedException {
        try {
            return run(name, List.of(InetAddress.getAllByName(name)), token);
        } catch (UnknownHostException e) {
            return Optional.of(new Failure(DomainProblem.Kind.UNRESOLVED, "the name has no DNS record"));
        }
    }

    Optional<Failure> run(String name, List<InetAddress> addresses, String token) throws InterruptedException {
        // Sorted, so that a rotating DNS response does not change the message.
        List<InetAddress> silent = addresses.stream().sorted(Comparator.comparing(InetAddress::getHostAddress))
                .limit(MAX_ADDRESSES).toList();
        boolean hasIpv4 = silent.stream().anyMatch(Inet4Address.class::isInstance);
        for (int tries = 1;; tries++) {
            Map<InetAddress, String> responses = requestAll(name, silent, token);
            for (InetAddress address : silent) {
                String response = responses.get(address);
                if (response != null && !hasToken(response, token)) {
                    return Optional.of(new Failure(DomainProblem.Kind.POINTS_ELSEWHERE, "another server responds at "
                            + address.getHostAddress() + describeStatus(response)));
                }
            }
            // Many hosts have no route for IPv6, and authorities fall back to IPv4 if they cannot connect.
            silent = silent.stream().filter(address -> !responses.containsKey(address))
                    .filter(address -> !hasIpv4 || address instanceof Inet4Address).toList();
            if (silent.isEmpty()) {
                return Optional.empty();
            }
            if (tries == TRIES) {
                return Optional.of(new Failure(DomainProblem.Kind.PORT_CLOSED,
                        "nothing responds on port " + port + " of " + silent.getFirst().getHostAddress()));
            }
            Thread.sleep(RETRY_DELAY);
        }
    }

    /** Returns the responses of the addresses that sent one in time. Interrupting a request closes its socket. */
    private Map<InetAddress, String> requestAll(String name, List<InetAddress> addresses, String token)
            throws InterruptedException {
        Map<InetAddress, String> responses = new ConcurrentHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            addresses.forEach(address -> threads
                    .execute(() -> request(name, address, token).ifPresent(text -> responses.put(address, text))));
            threads.shutdown();
            if (!threads.awaitTermination(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                threads.shutdownNow();
            }
        }
        return responses;
    }

    private Optional<String> request(String name, InetAddress address, String token) {
        ByteArrayOutputStream response = new ByteArrayOutputStream();
        try (Socket socket = new Socket(address, port)) {
            socket.getOutputStream().write(("GET /.well-known/acme-challenge/" + token + " HTTP/1.1\r\nHost: " + name
                    + "\r\nUser-Agent: mure\r\nConnection: close\r\n\r\n").getBytes(US_ASCII));
            byte[] buffer = new byte[MAX_RESPONSE_BYTES];
            for (int count = 0; count >= 0 && response.size() < MAX_RESPONSE_BYTES;) {
                response.write(buffer, 0, count);
                count = socket.getInputStream().read(buffer);
            }
        } catch (IOException e) {
            // A server that keeps the connection open, or resets it, has still responded with what was read.
        }
        return Optional.of(response.toString(ISO_8859_1)).filter(text -> !text.isEmpty());
    }

    /** Requires the token as the whole body, plain or in one chunk, because other servers may echo the path. */
    private static boolean hasToken(String response, String token) {
        String[] parts = response.split("\r\n\r\n", 2);
        return parts.length == 2 && status(response).equals(Optional.of("200"))
                && parts[1].strip().replaceFirst("^\\p{XDigit}+\r\n(.*)\r\n0$", "$1").equals(token);
    }

    private static Optional<String> status(String response) {
        Matcher matcher = STATUS.matcher(response);
        return matcher.lookingAt() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    private static String describeStatus(String response) {
        return status(response).map(status -> " with status " + status).orElse("");
    }
}

package dev.mure.agent.dns;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Supplies the host's name servers from {@code /etc/resolv.conf}. */
public final class HostResolvers implements Supplier<List<InetSocketAddress>> {

    private static final Logger log = LoggerFactory.getLogger(HostResolvers.class);

    private final Path file;
    private List<InetSocketAddress> cached = List.of();

    HostResolvers(Path file) {
        this.file = file;
    }

    /** Reads the file; returns the previous result if reading fails. */
    @Override
    public synchronized List<InetSocketAddress> get() {
        try {
            List<InetSocketAddress> parsed = parse(Files.readString(file, StandardCharsets.ISO_8859_1));
            if (!parsed.equals(cached)) {
                log.info("Forwarding external DNS queries to {}", parsed);
                cached = parsed;
            }
        } catch (IOException e) {
            log.debug("Cannot read {}", file, e);
        }
        return cached;
    }

    /** Returns the host's IPv4 name servers that a container can reach; with systemd-resolved, its upstream servers. */
    public static List<String> forContainers() {
        return Stream.of("/etc/resolv.conf", "/run/systemd/resolve/resolv.conf")
                .map(file -> read(Path.of(file)).stream().map(InetSocketAddress::getAddress)
                        .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                        .map(InetAddress::getHostAddress).toList())
                .filter(servers -> !servers.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    private static List<InetSocketAddress> read(Path file) {
        try {
            return parse(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            log.debug("Cannot read {}", file, e);
            return List.of();
        }
    }

    static List<InetSocketAddress> parse(String text) {
        return text.lines().map(line -> line.strip().split("\\s+"))
                .filter(fields -> fields.length > 1 && fields[0].equals("nameserver"))
                .flatMap(fields -> parseAddress(fields[1]))
                .map(address -> new InetSocketAddress(address, DnsServer.PORT))
                .toList();
    }

    private static Stream<InetAddress> parseAddress(String text) {
        try {
            return Stream.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException e) {
            log.debug("Invalid name server address: {}", text);
            return Stream.empty();
        }
    }
}

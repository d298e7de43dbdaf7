package dev.mure.agent.network;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The output of {@code wg show DEVICE dump}.
 *
 * @param peers by their public keys
 */
record WireGuardDump(String publicKey, String port, Map<String, PeerState> peers) {

    /** Private key, public key, port, firewall mark. */
    private static final Pattern INTERFACE_LINE = Pattern.compile("\\A\\S+\t(\\S+)\t(\\d+)\t");
    /** Public key, preshared key, endpoint, allowed IPs, latest handshake, bytes received and sent, keep-alive. */
    private static final Pattern PEER_LINE =
            Pattern.compile("(?m)^(\\S+)\t(\\S+)\t\\S+\t(\\S+)\t(\\d+)\t(\\d+)\t(\\d+)\t(\\S+)$");
    private static final String NONE = "(none)";

    /** Has no endpoint, which follows the peer's packets. */
    record PeerSettings(boolean hasPresharedKey, Set<String> allowedIps, String keepalive) {}

    /** @param handshake the wall time of the latest handshake, or 0. Compared only for equality, because clocks jump */
    record Counters(long handshake, long received, long sent) {}

    record PeerState(PeerSettings settings, Counters counters) {}

    static WireGuardDump read(CommandRunner commands, String device) throws IOException, InterruptedException {
        return parse(commands.run("wg", "show", device, "dump"));
    }

    static WireGuardDump parse(String dump) {
        Map<String, PeerState> peers = new HashMap<>();
        for (Matcher line = PEER_LINE.matcher(dump); line.find();) {
            Set<String> allowedIps = Stream.of(line.group(3).split(",")).filter(range -> !range.equals(NONE))
                    .collect(Collectors.toSet());
            peers.put(line.group(1),
                    new PeerState(new PeerSettings(!line.group(2).equals(NONE), allowedIps, line.group(7)),
                            new Counters(Long.parseLong(line.group(4)), Long.parseLong(line.group(5)),
                                    Long.parseLong(line.group(6)))));
        }
        Matcher own = INTERFACE_LINE.matcher(dump);
        return own.find() ? new WireGuardDump(own.group(1), own.group(2), peers) : new WireGuardDump("", "", peers);
    }
}

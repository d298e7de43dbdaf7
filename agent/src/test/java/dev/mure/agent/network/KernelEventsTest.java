package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The lines are from nftables 1.0.6 and iproute2 6.1. */
class KernelEventsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | delete chain ip mure pre
            false | delete rule ip mure pre handle 9;delete chain ip mure to_1;add chain ip mure pre { type nat };add chain ip mure NEW
            false | add chain ip mure NEW;delete rule ip mure pre handle 9
            true  | delete rule ip mure pre handle 9
            true  | delete chain ip mure pre;add chain ip mure pre;add chain ip mure installed_00000000_9
            true  | add chain ip mure NEW;delete chain ip mure NEW;add chain ip mure OLD
            true  | delete chain inet mure_ports again;delete chain ip mure pre;add chain ip mure NEW
            true  | create chain ip filter DOCKER-USER
            true  | delete rule ip filter DOCKER-USER handle 2
            true  | delete rule inet filter input handle 7
            true  | delete rule inet own incoming handle 7
            false | delete rule ip nat DOCKER handle 12
            false | delete rule ip filter f2b-sshd handle 12
            true  | # ERROR: We lost some netlink events!
            true  | Deleted 2: mure-wg: <POINTOPOINT,NOARP> mtu 1420
            true  | 2: mure-wg: <POINTOPOINT,NOARP> mtu 1420 qdisc noqueue state DOWN
            false | 2: mure-a: <NO-CARRIER,BROADCAST,MULTICAST,UP> mtu 1500 qdisc noqueue state DOWN
            false | Deleted 9: veth1@if8: <BROADCAST,MULTICAST> mtu 1420 master mure-a state DOWN
            true  | Deleted 10.2.0.0/16 dev mure-wg scope link
            false | 10.2.0.0/16 dev mure-wg scope link
            false | 2: mure-wg    inet 10.127.240.1/32 scope global mure-wg
            true  | 2: eth0    inet 192.0.2.7/24 scope global eth0
            false | 9: veth1    inet6 fe80::1/64 scope link
            true  | Deleted 7373:\tfrom all fwmark 0x4000000/0x4000000 lookup 7373
            false | 7373:\tfrom all fwmark 0x4000000/0x4000000 lookup 7373
            true  | 5270:\tfrom all lookup 52
            true  | Deleted default dev vpn0 table 52 scope link
            true  | inet all forwarding off
            """)
    void findsWhatNeedsARepair(boolean expected, String lines) {
        KernelEvents events = new KernelEvents();
        String old = TableStamp.next().chain();
        for (String line : lines.replace("OLD", old).replace("NEW", TableStamp.next().chain()).split(";", -1)) {
            boolean _ = events.add(line);
        }

        assertThat(events.take()).isEqualTo(expected);
        assertThat(events.take()).isFalse();
    }
}

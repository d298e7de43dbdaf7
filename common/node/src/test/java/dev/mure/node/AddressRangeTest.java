package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressRangeTest {

    private static AddressRange range(String text) {
        return AddressRange.parse(text).orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"10.64.0.0/18,10.64.0.0/18", "10.64.3.9/18,10.64.0.0/18", "192.168.1.7,192.168.1.7/32",
        "0.0.0.0/0,0.0.0.0/0",
        "255.255.255.255/1,128.0.0.0/1"})
    void isWrittenByItsFirstAddress(String text, String range) {
        assertThat(range(text)).hasToString(range);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10.0.0/8", "10.0.0.256/8", "10.0.0.0/33", "10.0.0.0/", "fd00::/8", "web"})
    void whatIsNoneIsNotRead(String text) {
        assertThat(AddressRange.parse(text)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"10.64.0.0/18,10.64.63.255,true", "10.64.0.0/18,10.64.64.0/18,false", "10.0.0.0/8,10.64.0.0/18,true",
        "0.0.0.0/0,200.1.2.3,true"})
    void overlapsWhereItSharesAnAddress(String one, String other, boolean overlaps) {
        assertThat(range(one).overlaps(range(other))).isEqualTo(overlaps);
        assertThat(range(other).overlaps(range(one))).isEqualTo(overlaps);
    }

    @Test
    void partsOfANetworkDontOverlap() {
        SubnetLayout parts = new SubnetLayout(range("10.64.0.0/18"));
        assertThat(parts.maxNodes()).isEqualTo(127);
        assertThat(parts.virtualIps()).hasToString("10.64.0.0/25");
        assertThat(parts.nodeSubnet(1)).hasToString("10.64.0.128/25");
        assertThat(parts.nodeSubnet(127)).hasToString("10.64.63.128/25");
        assertThat(parts.gateway(2)).isEqualTo("10.64.1.1");
        assertThat(parts.standaloneRange(2)).hasToString("10.64.1.0/26");
        assertThat(parts.taskAddressIndexes(2, true)).hasSize(63).startsWith(64L).endsWith(126L);
        assertThat(parts.taskAddressIndexes(2, false)).hasSize(125).startsWith(2L);
        assertThatThrownBy(() -> parts.nodeSubnet(128)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void smallNetworksHaveFewerNodesAndFewerTasksOnEach() {
        SubnetLayout parts = new SubnetLayout(range("10.5.0.0/24"));
        assertThat(parts.maxNodes()).isEqualTo(15);
        assertThat(parts.taskAddressIndexes(15, false)).hasSize(13);
        assertThat(new SubnetLayout(range("10.5.0.0/26")).maxNodes()).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({
        // Prefix, attachable; then the expected nodes, tasks per node and services.
        "8,  false, 4095, 4093, 4094",
        "12, false, 1020, 1021, 4094",
        "16, false, 240,  253,  4094",
        "16, true,  120,  255,  4094",
        "18, false, 120,  125,  1022",
        "18, true,  120,  63,   1022",
        "20, false, 60,   61,   254",
        "24, false, 15,   13,   14",
        "26, false, 7,    5,    6"})
    void theLayoutOfANewNetwork(int prefix, boolean attachable, int nodes, int tasks, int services) {
        AddressRange range = range("10.0.0.0/" + prefix);
        SubnetLayout parts = SubnetLayout.forNew(range, attachable);

        assertThat(parts.maxNodes()).isEqualTo(nodes);
        assertThat(parts.taskAddressIndexes(1, attachable).count()).isEqualTo(tasks);
        assertThat(parts.maxServices()).isEqualTo(services);
        assertThat(parts.nodeSubnet(1).address(0)).isEqualTo(range.address(parts.virtualIps().size()));
        assertThat(parts.nodeSubnet(nodes).address(parts.nodeSubnet(nodes).size() - 1))
                .isEqualTo(range.address(range.size() - 1));
    }
}

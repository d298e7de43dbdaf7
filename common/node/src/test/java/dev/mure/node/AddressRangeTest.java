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
    void normalizesToTheNetworkAddress(String text, String range) {
        assertThat(range(text)).hasToString(range);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10.0.0/8", "10.0.0.256/8", "10.0.0.0/33", "10.0.0.0/", "fd00::/8", "web"})
    void rejectsInvalidRanges(String text) {
        assertThat(AddressRange.parse(text)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"10.64.0.0/18,10.64.63.255,true", "10.64.0.0/18,10.64.64.0/18,false", "10.0.0.0/8,10.64.0.0/18,true",
        "0.0.0.0/0,200.1.2.3,true"})
    void overlapsIfAnAddressIsShared(String first, String second, boolean overlaps) {
        assertThat(range(first).overlaps(range(second))).isEqualTo(overlaps);
        assertThat(range(second).overlaps(range(first))).isEqualTo(overlaps);
    }

    @Test
    void nodeSubnetsDoNotOverlap() {
        SubnetLayout layout = new SubnetLayout(range("10.64.0.0/18"));
        assertThat(layout.maxNodes()).isEqualTo(127);
        assertThat(layout.virtualIps()).hasToString("10.64.0.0/25");
        assertThat(layout.nodeSubnet(1)).hasToString("10.64.0.128/25");
        assertThat(layout.nodeSubnet(127)).hasToString("10.64.63.128/25");
        assertThat(layout.gateway(2)).isEqualTo("10.64.1.1");
        assertThat(layout.standaloneRange(2)).hasToString("10.64.1.0/26");
        assertThat(layout.taskAddressIndexes(2, true)).hasSize(63).startsWith(64L).endsWith(126L);
        assertThat(layout.taskAddressIndexes(2, false)).hasSize(125).startsWith(2L);
        assertThatThrownBy(() -> layout.nodeSubnet(128)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void smallNetworksHaveFewerNodesAndFewerTasksOnEach() {
        SubnetLayout layout = new SubnetLayout(range("10.5.0.0/24"));
        assertThat(layout.maxNodes()).isEqualTo(15);
        assertThat(layout.taskAddressIndexes(15, false)).hasSize(13);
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
    void sizesTheLayoutOfANewNetwork(int prefix, boolean attachable, int nodes, int tasks, int services) {
        AddressRange range = range("10.0.0.0/" + prefix);
        SubnetLayout layout = SubnetLayout.forNew(range, attachable);

        assertThat(layout.maxNodes()).isEqualTo(nodes);
        assertThat(layout.taskAddressIndexes(1, attachable).count()).isEqualTo(tasks);
        assertThat(layout.maxServices()).isEqualTo(services);
        assertThat(layout.nodeSubnet(1).address(0)).isEqualTo(range.address(layout.virtualIps().size()));
        assertThat(layout.nodeSubnet(nodes).address(layout.nodeSubnet(nodes).size() - 1))
                .isEqualTo(range.address(range.size() - 1));
    }
}

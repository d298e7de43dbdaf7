package dev.mure.spec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.ServiceSpec;
import org.junit.jupiter.api.Test;

class SpecDifferenceTruncationTest {

    @Test
    void showsThePartInWhichLongValuesDiffer() {
        String common = "x".repeat(300);

        assertThat(differenceLine(common + " -Xmx1g", common + " -Xmx2g"))
                .isEqualTo("env A: …" + "x".repeat(35) + " -Xmx1g -> …" + "x".repeat(35) + " -Xmx2g");
        assertThat(differenceLine(common + "1" + common, common + "2" + common)).matches(".*: …x+1x+… -> …x+2x+…");
        assertThat(differenceLine(common, common + "y")).matches(".*: …x{40} -> …x{40}y");
    }

    @Test
    void showsTheBeginningIfTheDifferenceIsNearIt() {
        assertThat(differenceLine("a1" + "x".repeat(300), "a2")).matches(".*: a1x{198}… -> a2");
    }

    private static String differenceLine(String before, String after) {
        return SpecDifference.format(SpecDifference.withValues(specWithEnv(before), specWithEnv(after)).getFirst());
    }

    private static ServiceSpec specWithEnv(String value) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        spec.getTaskBuilder().getContainerBuilder().addEnv("A=" + value);
        return spec.build();
    }
}

package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.ManagerRole;
import dev.mure.v1.NodeDescription;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FeatureTest {

    @ParameterizedTest
    @EnumSource
    void isSupportedFromItsLevel(Feature feature) {
        assertThat(feature.level()).isBetween(FeatureLevel.MINIMUM + 1, FeatureLevel.CURRENT);
        for (int level = 0; level <= FeatureLevel.CURRENT; level++) {
            assertThat(feature.isSupportedBy(NodeDescription.newBuilder().setFeatureLevel(level).build()))
                    .isEqualTo(feature.isSupportedBy(ManagerRole.newBuilder().setFeatureLevel(level).build()))
                    .isEqualTo(level >= feature.level());
        }
    }
}

package dev.mure.node.registry;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageNameTest {

    @ParameterizedTest
    @CsvSource(nullValues = "-", textBlock = """
            web,                            web,                   latest,   web@sha256:1
            web:2,                          web,                   2,        web:2@sha256:1
            localhost:5000/web,             localhost:5000/web,    latest,   localhost:5000/web@sha256:1
            localhost:5000/team/web:2,      localhost:5000/team/web, 2,      localhost:5000/team/web:2@sha256:1
            web@sha256:9,                   web,                   sha256:9, web@sha256:9
            web:2@sha256:9,                 web,                   sha256:9, web:2@sha256:9
            """)
    void parsesAReference(String reference, String name, String version, String pinned) {
        ImageName image = ImageName.parse(reference);
        assertThat(image.reference()).isEqualTo(reference);
        assertThat(image.name()).isEqualTo(name);
        assertThat(image.version()).isEqualTo(version);
        assertThat(image.pinnedTo("sha256:1").reference()).isEqualTo(pinned);
    }

    @ParameterizedTest
    @CsvSource({"web:1, web@sha256:1, true", "web, docker.io/library/web@sha256:1, true",
        "index.docker.io/library/web, web, true", "team/web, docker.io/team/web, true", "team/web, web, false",
        "localhost/web, web, false", "localhost/web:3, localhost/web, true", "r.example:5000/web, r.example/web, false",
        "r.example/web, r.example/web:7, true", "web, web2, false"})
    void recognizesNamesOfTheSameRepository(String first, String second, boolean same) {
        assertThat(ImageName.parse(first).hasSameRepository(ImageName.parse(second))).isEqualTo(same);
        assertThat(ImageName.parse(second).hasSameRepository(ImageName.parse(first))).isEqualTo(same);
    }

    @ParameterizedTest
    @CsvSource({"web, web:latest, true", "web, docker.io/library/web, true", "web:2, index.docker.io/web:2, true",
        "team/web, docker.io/team/web:latest, true", "localhost/web, localhost/web:latest, true",
        "registry:5000/web, registry:5000/web:latest, true", "web, web:2, false", "web, team/web, false",
        "web, localhost/web, false", "web, registry:5000/web, false",
        "registry:5000/web, registry:5000/library/web, false", "Registry/web, docker.io/Registry/web, false",
        "web, web@sha256:0123456789abcdef0123456789abcdef, false"})
    void recognizesNamesOfTheSameImage(String first, String second, boolean same) {
        assertThat(ImageName.isSameImage(first, second)).isEqualTo(same);
        assertThat(ImageName.isSameImage(second, first)).isEqualTo(same);
    }

    @Test
    void distinguishesARegistryHostFromAUserName() {
        assertThat(ImageName.parse("Registry/app:1").registry()).isEqualTo("Registry");
        assertThat(ImageName.parse("Registry/app").hasSameRepository(ImageName.parse("docker.io/Registry/app")))
                .isFalse();
        assertThat(ImageName.parse("team/app:1").registry()).isEqualTo(RegistryName.HUB);
    }
}

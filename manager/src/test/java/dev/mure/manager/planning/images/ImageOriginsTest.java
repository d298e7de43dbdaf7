package dev.mure.manager.planning.images;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PushedImage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageOriginsTest {

    private static final NamedObject IMAGE =
            NamedObject.newBuilder().setImage(PushedImage.getDefaultInstance()).build();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                           | commit {id: "b" dirty: true} | commit {id: "b" dirty: true}
            commit {id: "a"}             | ''                           | commit {id: "a"}
            commit {id: "a"}             | commit {id: "b"}             | commit {id: "a"}
            commit {id: "a"}             | commit {id: "b" dirty: true} | commit {id: "a"}
            commit {id: "a" dirty: true} | commit {id: "b" dirty: true} | commit {id: "a" dirty: true}
            commit {id: "a" dirty: true} | commit {id: "b"}             | commit {id: "b"}
            stacks: "test"               | stacks: "shop"               | stacks: ["test", "shop"]
            stacks: ["test", "shop"]     | stacks: "test"               | stacks: ["test", "shop"]
            stacks: "test"               | ''                           | stacks: "test"
            """)
    void mergesTheBuildsOfOneContent(String first, String second, String expected) throws TextFormat.ParseException {
        NamedObject image = ImageOrigins.withBuild(IMAGE, TextFormat.parse(first, ImageOrigin.class));

        assertThat(ImageOrigins.withBuild(image, TextFormat.parse(second, ImageOrigin.class)).getImage().getOrigin())
                .isEqualTo(TextFormat.parse(expected, ImageOrigin.class));
    }

    @Test
    void aPushWithoutABuildRecordsNothing() {
        assertThat(ImageOrigins.withBuild(IMAGE, ImageOrigin.getDefaultInstance())).isEqualTo(IMAGE);
    }

    @Test
    void retainsOnlyTheNewestStacks() {
        NamedObject image = IMAGE;
        for (int i = 0; i <= ImageOrigins.MAX_STACKS; i++) {
            image = ImageOrigins.withBuild(image, ImageOrigin.newBuilder().addStacks("review" + i).build());
        }

        assertThat(image.getImage().getOrigin().getStacksList()).hasSize(10).startsWith("review1").endsWith("review10");
    }
}

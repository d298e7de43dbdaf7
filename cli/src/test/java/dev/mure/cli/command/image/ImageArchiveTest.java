package dev.mure.cli.command.image;

import static dev.mure.cli.command.image.SampleArchive.config;
import static dev.mure.cli.command.image.SampleArchive.digest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImageArchiveTest {
    private static final String LAYER = "layer ".repeat(1000);

    private final Path directory;

    ImageArchiveTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void readsTheLegacyLayoutWithARepeatedLayer() throws IOException {
        try (ImageArchive archive = open(SampleArchive.legacy("linux/amd64", "base", "app", "base"))) {
            ImageArchive.Image image = archive.images().getFirst();

            assertThat(image.digest()).isEqualTo(digest(config("linux/amd64", "base", "app", "base")));
            assertThat(image.volumes()).containsExactly("/data");
            assertThat(image.healthCheck()).isTrue();
            assertThat(image.layers()).map(ImageArchive.Layer::diffId)
                    .containsExactly(digest("base"), digest("app"), digest("base"));
            assertThat(read(archive, image.layers().getLast()).toStringUtf8()).isEqualTo("base");
        }
    }

    @Test
    void skipsAttestationsAndPlatformsThatWereNotPulled() throws IOException {
        SampleArchive sample = new SampleArchive();
        sample.index(sample.manifest(config("unknown/unknown", "proof"), sample.blob("proof")),
                SampleArchive.descriptor(digest("a manifest that is absent")),
                sample.manifest(config("linux/s390x", "absent"), SampleArchive.descriptor(digest("absent"))),
                sample.manifest(config("linux/arm64", "arm"), sample.blob("arm")),
                sample.manifest(config("linux/amd64", "amd"), sample.blob("amd")));

        try (ImageArchive archive = open(sample)) {
            assertThat(archive.images()).map(image -> NodePlatforms.format(image.platform()))
                    .containsExactly("linux/arm64", "linux/amd64");
        }
    }

    @Test
    void leavesGzipCompressedAndReportsBothSizes() throws IOException {
        ByteString compressed = SampleArchive.gzip(LAYER);
        try (ImageArchive archive = withLayer(compressed)) {
            ImageArchive.Layer layer = archive.images().getFirst().layers().getFirst();

            assertThat(layer.diffId()).isEqualTo(digest(LAYER));
            assertThat(read(archive, layer)).isEqualTo(compressed);
            assertThat(archive.size(layer)).isEqualTo(new ImageArchive.LayerSize(compressed.size(), LAYER.length()));
        }
    }

    @Test
    void decompressesZstd() throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        try (OutputStream out = new ZstdCompressorOutputStream(bytes)) {
            ByteString.copyFromUtf8(LAYER).writeTo(out);
        }
        ByteString compressed = bytes.toByteString();

        try (ImageArchive archive = withLayer(compressed)) {
            ImageArchive.Layer layer = archive.images().getFirst().layers().getFirst();
            assertThat(read(archive, layer).toStringUtf8()).isEqualTo(LAYER);
            assertThat(archive.size(layer).uncompressed()).isEqualTo(LAYER.length());
        }
        try (ImageArchive archive = withLayer(compressed.substring(0, compressed.size() - 6))) {
            assertThatIOException().isThrownBy(() -> archive.size(archive.images().getFirst().layers().getFirst()))
                    .withMessage("Truncated source");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"[{", "{}", "[{}]", "[{\"Config\": {}}]", "[{\"Config\": \"a\", \"Layers\": [[]]}]"})
    void rejectsAMalformedManifest(String manifest) throws IOException {
        try (ImageArchive archive = open(new SampleArchive().add("manifest.json", manifest))) {
            assertThatIOException().isThrownBy(archive::images).withMessage("its manifest or config is malformed");
        }
    }

    private ImageArchive withLayer(ByteString blob) throws IOException {
        SampleArchive sample = new SampleArchive();
        return open(sample.index(sample.manifest(config("linux/amd64", LAYER), sample.blob(blob))));
    }

    private ImageArchive open(SampleArchive sample) throws IOException {
        return new ImageArchive(FileChannel.open(sample.writeTo(directory.resolve("image.tar"))));
    }

    private static ByteString read(ImageArchive archive, ImageArchive.Layer layer) throws IOException {
        try (InputStream content = archive.open(layer)) {
            return ByteString.readFrom(content);
        }
    }
}

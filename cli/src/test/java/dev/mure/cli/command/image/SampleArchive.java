package dev.mure.cli.command.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

/** Writes archives in the layouts of {@code docker save}. A layer is given as its uncompressed content. */
final class SampleArchive {
    private final Map<String, ByteString> files = new LinkedHashMap<>();
    private final Map<String, String> links = new LinkedHashMap<>();

    static String digest(String content) {
        return ImageArchive.digestOf(ByteString.copyFromUtf8(content));
    }

    static String config(String platform, String... layers) {
        String[] parts = platform.split("/", -1);
        return """
                {"os": "%s", "architecture": "%s",
                 "config": {"Volumes": {"/data": {}}, "Healthcheck": {"Test": ["CMD", "/check"]}},
                 "rootfs": {"type": "layers", "diff_ids": %s}}"""
                .formatted(parts[0], parts[1], array(Stream.of(layers).map(layer -> '"' + digest(layer) + '"')));
    }

    /** Returns the archive of the classic image store, in which a repeated layer is a link to its first occurrence. */
    static SampleArchive legacy(String platform, String... layers) {
        SampleArchive archive = new SampleArchive().add("config.json", config(platform, layers));
        List<String> paths = new ArrayList<>();
        for (int i = 0; i < layers.length; i++) {
            int first = List.of(layers).indexOf(layers[i]);
            if (first == i) {
                archive.add(i + "/layer.tar", layers[i]);
            } else {
                archive.links.put(i + "/layer.tar", "../" + first + "/layer.tar");
            }
            paths.add("\"" + i + "/layer.tar\"");
        }
        return archive.add("manifest.json",
                "[{\"Config\": \"config.json\", \"Layers\": " + array(paths.stream()) + "}]");
    }

    SampleArchive add(String path, String content) {
        files.put(path, ByteString.copyFromUtf8(content));
        return this;
    }

    /** Adds a blob of the OCI layout, and returns its descriptor. */
    String blob(ByteString content) {
        String digest = ImageArchive.digestOf(content);
        files.put("blobs/" + digest.replace(':', '/'), content);
        return descriptor(digest);
    }

    String blob(String content) {
        return blob(ByteString.copyFromUtf8(content));
    }

    static String descriptor(String digest) {
        return "{\"digest\": \"" + digest + "\"}";
    }

    /** Adds a manifest, and returns its descriptor. */
    String manifest(String config, String... layerDescriptors) {
        return blob("{\"config\": " + blob(config) + ", \"layers\": " + array(Stream.of(layerDescriptors)) + "}");
    }

    /** Adds the top-level index, which refers to an index of these manifests. */
    SampleArchive index(String... manifestDescriptors) {
        String platforms = blob("{\"manifests\": " + array(Stream.of(manifestDescriptors)) + "}");
        return add("index.json", "{\"manifests\": [" + platforms + "]}");
    }

    static ByteString gzip(String content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(content.getBytes(UTF_8));
        }
        return ByteString.copyFrom(bytes.toByteArray());
    }

    Path writeTo(Path file) throws IOException {
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(Files.newOutputStream(file))) {
            for (Map.Entry<String, ByteString> content : files.entrySet()) {
                TarArchiveEntry entry = new TarArchiveEntry(content.getKey());
                entry.setSize(content.getValue().size());
                tar.putArchiveEntry(entry);
                content.getValue().writeTo(tar);
                tar.closeArchiveEntry();
            }
            for (Map.Entry<String, String> link : links.entrySet()) {
                TarArchiveEntry entry = new TarArchiveEntry(link.getKey(), TarConstants.LF_SYMLINK);
                entry.setLinkName(link.getValue());
                tar.putArchiveEntry(entry);
                tar.closeArchiveEntry();
            }
        }
        return file;
    }

    private static String array(Stream<String> elements) {
        return elements.collect(Collectors.joining(", ", "[", "]"));
    }
}

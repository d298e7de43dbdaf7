package dev.mure.cli.command.image;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.mure.node.NativeLibraryDirectory;
import dev.mure.v1.ImagePlatform;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarFile;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorInputStream;

/**
 * Reads the output of {@code docker save}: the legacy layout of the classic image store, or the OCI layout of the
 * containerd store, which may hold several platforms, attestations and compressed layers. Only JSON documents are held
 * in memory.
 */
final class ImageArchive implements Closeable {
    private static final int MAX_DOCUMENT_BYTES = 4 << 20;
    /** Limits the nesting of image indexes, and chains of symbolic links. */
    private static final int MAX_DEPTH = 8;
    private static final String GZIP_MAGIC = "1f8b08";
    private static final String ZSTD_MAGIC = "28b52ffd";

    /**
     * The image for one platform.
     *
     * @param digest the digest of the config, which is the same in every image store, unlike the engine's image id
     * @param volumes the paths of its VOLUME instructions, sorted
     * @param healthCheck true if it has a HEALTHCHECK other than NONE
     * @param layers the lowest first; a layer may occur more than once
     */
    record Image(String digest, ByteString config, ImagePlatform platform, List<String> volumes, boolean healthCheck,
            List<Layer> layers) {}

    /**
     * A layer of an image.
     *
     * @param diffId the digest of the uncompressed layer
     * @param path the file in the archive
     */
    record Layer(String diffId, String path) {}

    /**
     * The sizes of a layer in bytes.
     *
     * @param transferred the length of the stream that {@link #open} returns
     */
    record LayerSize(long transferred, long uncompressed) {}

    private final FileChannel channel;
    private final TarFile tar;
    private final Map<String, TarArchiveEntry> entries = new HashMap<>();

    /** Reads the archive's table of contents. Closing the archive closes the channel. */
    ImageArchive(FileChannel channel) throws IOException {
        this.channel = channel;
        tar = new TarFile(channel, 512, 512, "UTF-8", false);
        for (TarArchiveEntry entry : tar.getEntries()) {
            entries.put(Path.of(entry.getName()).normalize().toString(), entry);
        }
    }

    /** Returns the images whose layers are all present. An index also lists platforms that were never pulled. */
    List<Image> images() throws IOException {
        Map<String, Image> images = new LinkedHashMap<>();
        try {
            if (entries.containsKey("manifest.json")) {
                addLegacyManifests(parse(readDocument("manifest.json")), images);
            }
            if (entries.containsKey("index.json")) {
                addOciDocument("index.json", 0, images);
            }
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            throw new IOException("its manifest or config is malformed", e);
        }
        return List.copyOf(images.values());
    }

    /** Opens a layer in a form that nodes accept: uncompressed, or compressed with gzip. */
    InputStream open(Layer layer) throws IOException {
        TarArchiveEntry entry = entry(layer.path());
        boolean zstd = startsWith(entry, ZSTD_MAGIC);
        InputStream content = tar.getInputStream(entry);
        return zstd ? decompressZstd(content) : content;
    }

    private static InputStream decompressZstd(InputStream compressed) throws IOException {
        NativeLibraryDirectory.configure(Path.of(System.getProperty("user.home")));
        try {
            return new ZstdCompressorInputStream(compressed);
        } catch (LinkageError e) {
            throw new IOException("a layer is compressed with zstd, whose native library does not load on this machine:"
                    + " push the image from another machine, or use a registry", e);
        }
    }

    /**
     * Returns the sizes of a layer. For gzip, the uncompressed size is read from the trailer, which understates it for
     * a layer beyond 4 GiB or of several members; nodes enforce the limits on what they actually store.
     */
    LayerSize size(Layer layer) throws IOException {
        TarArchiveEntry entry = entry(layer.path());
        if (startsWith(entry, ZSTD_MAGIC)) {
            try (InputStream content = open(layer)) {
                long size = content.transferTo(OutputStream.nullOutputStream());
                return new LayerSize(size, size);
            }
        }
        if (!isGzip(layer)) {
            return new LayerSize(entry.getSize(), entry.getSize());
        }
        ByteBuffer trailer = readFourBytes(entry, entry.getSize() - Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        return new LayerSize(entry.getSize(), Math.max(entry.getSize(), Integer.toUnsignedLong(trailer.getInt())));
    }

    boolean isGzip(Layer layer) throws IOException {
        return startsWith(entry(layer.path()), GZIP_MAGIC);
    }

    /** Compression is detected from the first bytes, as engines do, because the legacy layout has no media types. */
    private boolean startsWith(TarArchiveEntry entry, String hex) throws IOException {
        return entry.getSize() >= Integer.BYTES
                && HexFormat.of().formatHex(readFourBytes(entry, 0).array()).startsWith(hex);
    }

    private ByteBuffer readFourBytes(TarArchiveEntry entry, long offset) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES);
        channel.read(bytes, entry.getDataOffset() + offset);
        return bytes.clear();
    }

    private void addLegacyManifests(JsonElement manifests, Map<String, Image> images) throws IOException {
        for (JsonElement manifest : list(manifests)) {
            List<String> layers = list(field(manifest, "Layers")).stream().map(JsonElement::getAsString).toList();
            readImage(field(manifest, "Config").getAsString(), layers)
                    .ifPresent(image -> images.putIfAbsent(image.digest(), image));
        }
    }

    /** Adds the image of a manifest, or the images of an index. */
    private void addOciDocument(String path, int depth, Map<String, Image> images) throws IOException {
        if (depth > MAX_DEPTH || !entries.containsKey(path)) {
            return;
        }
        JsonElement document = parse(readDocument(path));
        for (JsonElement manifest : list(field(document, "manifests"))) {
            addOciDocument(blobPath(manifest), depth + 1, images);
        }
        if (field(document, "config").isJsonObject()) {
            List<String> layers = list(field(document, "layers")).stream().map(ImageArchive::blobPath).toList();
            readImage(blobPath(field(document, "config")), layers)
                    .ifPresent(image -> images.putIfAbsent(image.digest(), image));
        }
    }

    /** Returns empty for an incomplete image, and for an attestation, whose platform is "unknown" or missing. */
    private Optional<Image> readImage(String configPath, List<String> layerPaths) throws IOException {
        if (!entries.containsKey(configPath) || !entries.keySet().containsAll(layerPaths)) {
            return Optional.empty();
        }
        ByteString config = readDocument(configPath);
        JsonElement json = parse(config);
        ImagePlatform platform = ImagePlatform.newBuilder().setOs(stringOrEmpty(field(json, "os")))
                .setArchitecture(stringOrEmpty(field(json, "architecture"))).build();
        List<JsonElement> diffIds = list(field(field(json, "rootfs"), "diff_ids"));
        if (platform.getOs().isEmpty() || platform.getOs().equals("unknown") || diffIds.size() != layerPaths.size()) {
            return Optional.empty();
        }
        List<Layer> layers = new ArrayList<>();
        for (int i = 0; i < diffIds.size(); i++) {
            layers.add(new Layer(diffIds.get(i).getAsString(), layerPaths.get(i)));
        }
        List<String> volumes = field(field(json, "config"), "Volumes") instanceof JsonObject paths
                ? paths.keySet().stream().sorted().toList()
                : List.of();
        List<JsonElement> test = list(field(field(field(json, "config"), "Healthcheck"), "Test"));
        boolean healthCheck = !test.isEmpty() && !stringOrEmpty(test.getFirst()).equals("NONE");
        return Optional.of(new Image(digestOf(config), config, platform, volumes, healthCheck, layers));
    }

    /** Follows symbolic links, by which the legacy layout stores a repeated layer once. */
    private TarArchiveEntry entry(String path) throws IOException {
        String current = path;
        for (int depth = 0; depth <= MAX_DEPTH; depth++) {
            TarArchiveEntry entry = entries.get(current);
            if (entry == null) {
                break;
            }
            if (!entry.isSymbolicLink()) {
                return entry;
            }
            current = Path.of(current).resolveSibling(entry.getLinkName()).normalize().toString();
        }
        throw new IOException("it lacks " + path);
    }

    private ByteString readDocument(String path) throws IOException {
        TarArchiveEntry entry = entry(path);
        if (entry.getSize() > MAX_DOCUMENT_BYTES) {
            throw new IOException(path + " is larger than 4 MiB");
        }
        try (InputStream content = tar.getInputStream(entry)) {
            return ByteString.readFrom(content);
        }
    }

    private static String blobPath(JsonElement descriptor) {
        return "blobs/" + field(descriptor, "digest").getAsString().replace(':', '/');
    }

    private static JsonElement parse(ByteString document) {
        return JsonParser.parseString(document.toStringUtf8());
    }

    private static JsonElement field(JsonElement object, String name) {
        return object instanceof JsonObject fields && fields.has(name) ? fields.get(name) : JsonNull.INSTANCE;
    }

    private static List<JsonElement> list(JsonElement array) {
        return array.isJsonNull() ? List.of() : array.getAsJsonArray().asList();
    }

    private static String stringOrEmpty(JsonElement value) {
        return value.isJsonNull() ? "" : value.getAsString();
    }

    static String digestOf(ByteString content) {
        try {
            return "sha256:"
                    + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content.toByteArray()));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    @Override
    public void close() throws IOException {
        tar.close();
    }
}

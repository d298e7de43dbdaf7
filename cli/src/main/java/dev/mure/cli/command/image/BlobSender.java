package dev.mure.cli.command.image;

import com.google.protobuf.UnsafeByteOperations;
import dev.mure.cli.connect.DuplexStream;
import dev.mure.node.registry.ImageLimits;
import dev.mure.v1.Blob;
import dev.mure.v1.BlobChunk;
import dev.mure.v1.UploadImageRequest;
import dev.mure.v1.UploadImageResponse;
import dev.mure.v1.UploadStart;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** Sends blobs on its own thread, so that the manager's error or silence is noticed while a write blocks. */
final class BlobSender implements Runnable {

    /** Almost as small as gzip's default, at twice the speed. */
    private static final int GZIP_LEVEL = 4;

    private final DuplexStream<UploadImageResponse> stream;
    private final SavedImage image;
    private final List<Blob> blobs;
    private final boolean compress;
    private final PushProgress progress;
    private final long totalBytes;
    private long readBytes;
    /** True once the connection has failed; the reading thread then reports the reason. */
    private boolean disconnected;
    private volatile @Nullable RuntimeException failure;

    /** @param compress true to gzip plain layers, which nodes of every version accept */
    BlobSender(DuplexStream<UploadImageResponse> stream, SavedImage image, List<Blob> blobs, boolean compress,
            PushProgress progress) {
        this.stream = stream;
        this.image = image;
        this.blobs = blobs;
        this.compress = compress;
        this.progress = progress;
        this.totalBytes = image.transferSize(blobs);
    }

    /** Describes an image for a compressed upload: random data grows a little, and no blob may exceed its size. */
    static UploadStart withGzipOverhead(SavedImage image) {
        UploadStart.Builder start = image.description().toBuilder();
        for (Blob.Builder blob : start.getBlobsBuilderList()) {
            if (image.isPlainLayer(blob.getDigest())) {
                // Above zlib's deflateBound.
                blob.setSizeBytes(blob.getSizeBytes() + blob.getSizeBytes() / 2048 + 64);
            }
        }
        return start.build();
    }

    @Override
    public void run() {
        try {
            for (int i = 0; i < blobs.size() && !disconnected; i++) {
                send(blobs.get(i).getDigest());
            }
        } catch (IOException e) {
            fail(SavedImage.unreadable(image.description().getName(), e));
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /** @throws IOException if the blob cannot be read */
    private void send(String digest) throws IOException {
        ChunkOutput chunks = new ChunkOutput(digest);
        byte[] buffer = new byte[ImageLimits.CHUNK_BYTES];
        try (InputStream content = image.open(digest);
                OutputStream out = compress && image.isPlainLayer(digest) ? new GzipOutput(chunks) : chunks) {
            for (int count = content.read(buffer); count >= 0 && !disconnected; count = content.read(buffer)) {
                out.write(buffer, 0, count);
                readBytes += count;
                progress.sent(readBytes, totalBytes);
            }
        }
        chunks.send(true);
    }

    private void fail(RuntimeException e) {
        failure = e;
        stream.close();
    }

    void throwIfFailed() {
        RuntimeException cause = failure;
        if (cause != null) {
            throw cause;
        }
    }

    private static final class GzipOutput extends GZIPOutputStream {
        GzipOutput(OutputStream out) throws IOException {
            super(out, ImageLimits.CHUNK_BYTES);
            def.setLevel(GZIP_LEVEL);
        }
    }

    /** Cuts one blob into messages. One buffer suffices, because each message is serialized before the next write. */
    private final class ChunkOutput extends OutputStream {
        private final String digest;
        private final ByteBuffer chunk = ByteBuffer.allocate(ImageLimits.CHUNK_BYTES);

        ChunkOutput(String digest) {
            this.digest = digest;
        }

        @Override
        public void write(int value) {
            write(new byte[]{(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            for (int written = 0; written < length;) {
                int count = Math.min(length - written, chunk.remaining());
                chunk.put(bytes, offset + written, count);
                written += count;
                if (!chunk.hasRemaining()) {
                    send(false);
                }
            }
        }

        void send(boolean last) {
            try {
                stream.send(UploadImageRequest.newBuilder().setBlob(BlobChunk.newBuilder().setDigest(digest)
                        .setLast(last).setData(UnsafeByteOperations.unsafeWrap(chunk.array(), 0, chunk.position())))
                        .build());
            } catch (IOException e) {
                disconnected = true;
            }
            chunk.clear();
        }
    }
}

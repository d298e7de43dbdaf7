package dev.mure.agent.runtime.docker.images;

import dev.mure.node.DurableFiles;
import dev.mure.node.registry.ImageName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The images that this node's agent pulled, oldest pull first. The engine is shared, and images that others pulled must
 * not be removed, so the list is persisted across agent restarts in a file with one line per image.
 */
public final class PulledImages {

    private static final Logger log = LoggerFactory.getLogger(PulledImages.class);

    private static final String BY_TAG = "tag ";
    private static final String BY_DIGEST = "digest ";

    /**
     * One pulled image.
     *
     * @param image the name with its digest
     * @param byTag true if the pull also created the tag in the engine
     */
    record Pulled(ImageName image, boolean byTag) {

        private String toLine() {
            return (byTag ? BY_TAG : BY_DIGEST) + image.reference() + "\n";
        }

        private static Optional<Pulled> parse(String line) {
            ImageName image = ImageName.parse(line.substring(line.indexOf(' ') + 1));
            return image.digest().isPresent() && (line.startsWith(BY_TAG) || line.startsWith(BY_DIGEST))
                    ? Optional.of(new Pulled(image, line.startsWith(BY_TAG)))
                    : Optional.empty();
        }
    }

    private final Optional<Path> file;
    private final List<Pulled> images;

    private PulledImages(Optional<Path> file, List<Pulled> images) {
        this.file = file;
        this.images = images;
    }

    /** Creates a list that is not persisted. */
    public static PulledImages inMemory() {
        return new PulledImages(Optional.empty(), new ArrayList<>());
    }

    /** Loads the list from the file, if it exists. */
    public static PulledImages open(Path file) throws IOException {
        try {
            return new PulledImages(Optional.of(file), Files.readAllLines(file)
                    .stream()
                    .flatMap(line -> Pulled.parse(line).stream())
                    .collect(Collectors.toCollection(ArrayList::new)));
        } catch (NoSuchFileException e) {
            return new PulledImages(Optional.of(file), new ArrayList<>());
        }
    }

    synchronized List<Pulled> all() {
        return List.copyOf(images);
    }

    /** Records an image as the most recently pulled. */
    public synchronized void add(ImageName image, boolean byTag) {
        Pulled pulled = new Pulled(image, byTag);
        images.removeIf(existing -> existing.image().equals(image));
        images.add(pulled);
        write();
    }

    synchronized void remove(Pulled pulled) {
        if (images.remove(pulled)) {
            write();
        }
    }

    private void write() {
        if (file.isPresent()) {
            try {
                DurableFiles.replace(file.get(), images.stream().map(Pulled::toLine).collect(Collectors.joining()));
            } catch (IOException e) {
                // At worst this wastes disk space: an image that is not on the list is never removed.
                log.warn("Can't write {}: {}", file.get(), e.getMessage());
            }
        }
    }
}

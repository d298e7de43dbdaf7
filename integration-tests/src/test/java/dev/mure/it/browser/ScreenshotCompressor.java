package dev.mure.it.browser;

import java.awt.image.BufferedImage;
import java.awt.image.IndexColorModel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;

/**
 * Reduces a screenshot to 256 colours, which cuts it to a third of its size. Screenshots stay in the history of every
 * clone.
 */
final class ScreenshotCompressor {

    private static final int MAX_COLOURS = 256;
    /** A rare colour gets its own palette entry only if its distance to every existing entry exceeds this. */
    private static final int MIN_DISTANCE = 30;
    private static final int MAX_RARE_PIXELS = 2000;

    private ScreenshotCompressor() {}

    static void compress(Path file) {
        try {
            BufferedImage original = ImageIO.read(file.toFile());
            int width = original.getWidth();
            int height = original.getHeight();
            int[] pixels = original.getRGB(0, 0, width, height, null, 0, width);
            int[] palette = paletteOf(pixels);
            Map<Integer, Integer> paletteIndexes = new HashMap<>();
            Arrays.setAll(pixels,
                    pixel -> paletteIndexes.computeIfAbsent(pixels[pixel], colour -> IntStream.range(0, palette.length)
                            .boxed().min(Comparator.comparingInt(index -> distance(palette[index], colour)))
                            .orElseThrow()));
            BufferedImage compressed = new BufferedImage(width, height, BufferedImage.TYPE_BYTE_INDEXED,
                    new IndexColorModel(8, palette.length, palette, 0, false, -1, 0));
            compressed.getRaster().setPixels(0, 0, width, height, pixels);
            ImageIO.write(compressed, "png", file.toFile());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int[] paletteOf(int[] pixels) {
        Map<Integer, Long> counts =
                IntStream.of(pixels).boxed().collect(Collectors.groupingBy(colour -> colour, Collectors.counting()));
        List<Integer> palette = new ArrayList<>();
        for (Map.Entry<Integer, Long> count : counts.entrySet().stream()
                .sorted(Map.Entry.<Integer, Long>comparingByValue().reversed()).toList()) {
            if (palette.size() < MAX_COLOURS && (count.getValue() > MAX_RARE_PIXELS
                    || palette.stream().allMatch(chosen -> distance(chosen, count.getKey()) > MIN_DISTANCE))) {
                palette.add(count.getKey());
            }
        }
        return palette.stream().mapToInt(Integer::intValue).toArray();
    }

    private static int distance(int first, int second) {
        return IntStream.of(0, 8, 16).map(shift -> ((first >> shift) & 255) - ((second >> shift) & 255))
                .map(difference -> difference * difference).sum();
    }
}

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

    private static final int COLOURS = 256;
    /** A rare colour gets its own palette entry only if its distance to every existing entry exceeds this. */
    private static final int ALIKE = 30;
    private static final int RARE = 2000;

    private ScreenshotCompressor() {}

    static void shrink(Path file) {
        try {
            BufferedImage whole = ImageIO.read(file.toFile());
            int width = whole.getWidth();
            int height = whole.getHeight();
            int[] pixels = whole.getRGB(0, 0, width, height, null, 0, width);
            int[] palette = paletteOf(pixels);
            Map<Integer, Integer> places = new HashMap<>();
            Arrays.setAll(pixels, at -> places.computeIfAbsent(pixels[at], colour -> IntStream.range(0, palette.length)
                    .boxed().min(Comparator.comparingInt(place -> distance(palette[place], colour))).orElseThrow()));
            BufferedImage small = new BufferedImage(width, height, BufferedImage.TYPE_BYTE_INDEXED,
                    new IndexColorModel(8, palette.length, palette, 0, false, -1, 0));
            small.getRaster().setPixels(0, 0, width, height, pixels);
            ImageIO.write(small, "png", file.toFile());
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
            if (palette.size() < COLOURS && (count.getValue() > RARE
                    || palette.stream().allMatch(chosen -> distance(chosen, count.getKey()) > ALIKE))) {
                palette.add(count.getKey());
            }
        }
        return palette.stream().mapToInt(Integer::intValue).toArray();
    }

    private static int distance(int one, int other) {
        return IntStream.of(0, 8, 16).map(shift -> ((one >> shift) & 255) - ((other >> shift) & 255))
                .map(difference -> difference * difference).sum();
    }
}

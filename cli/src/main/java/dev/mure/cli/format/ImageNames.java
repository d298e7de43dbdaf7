package dev.mure.cli.format;

import dev.mure.docker.DockerText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Decides whether a table needs digests to tell its rows' images apart. */
public final class ImageNames {
    private ImageNames() {}

    /**
     * True if one image name has several digests in these rows.
     *
     * @param digest returns a row's digest; empty if it is unknown
     */
    public static <T> boolean areAmbiguous(List<T> rows, Function<T, String> image, Function<T, String> digest) {
        Map<String, String> digestsByName = new HashMap<>();
        for (T row : rows) {
            String current = digest.apply(row);
            if (!current.isEmpty()) {
                String earlier = digestsByName.put(DockerText.withoutDigest(image.apply(row)), current);
                if (earlier != null && !earlier.equals(current)) {
                    return true;
                }
            }
        }
        return false;
    }
}

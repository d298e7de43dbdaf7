package dev.mure.spec;

import java.util.ArrayDeque;
import java.util.Deque;

/** Handles paths in a container, regardless of the local file system. */
final class ContainerPaths {

    private ContainerPaths() {}

    /** Returns the absolute path without {@code .}, {@code ..} and redundant slashes, as an engine computes it. */
    static String normalize(String path) {
        Deque<String> segments = new ArrayDeque<>();
        for (String segment : path.split("/", -1)) {
            if (segment.equals("..")) {
                segments.pollLast();
            } else if (!segment.isEmpty() && !segment.equals(".")) {
                segments.addLast(segment);
            }
        }
        return "/" + String.join("/", segments);
    }
}

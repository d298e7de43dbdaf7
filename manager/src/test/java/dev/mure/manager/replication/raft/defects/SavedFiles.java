package dev.mure.manager.replication.raft.defects;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** The contents of some files, with which a test undoes the steps that a crash would have prevented. */
final class SavedFiles {

    private final Map<Path, byte[]> contents = new HashMap<>();

    SavedFiles(Path directory, String glob) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
            for (Path file : files) {
                contents.put(file, Files.readAllBytes(file));
            }
        }
    }

    void restore() throws IOException {
        for (Map.Entry<Path, byte[]> file : contents.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }
}

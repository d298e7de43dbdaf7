package dev.mure.cli.command.file;

import dev.mure.docker.DockerText;
import dev.mure.v1.FileKind;

/** What tasks can be given as a file. */
public enum FileNoun {
    SECRET("secret", FileKind.FILE_KIND_SECRET, 500 << 10),
    CONFIG("config", FileKind.FILE_KIND_CONFIG, 1_000 << 10);

    private final String word;
    private final FileKind kind;
    private final int maxBytes;

    FileNoun(String word, FileKind kind, int maxBytes) {
        this.word = word;
        this.kind = kind;
        this.maxBytes = maxBytes;
    }

    String word() {
        return word;
    }

    /** As the help names an argument. */
    String label() {
        return name();
    }

    FileKind kind() {
        return kind;
    }

    /** The most that managers take. */
    int maxBytes() {
        return maxBytes;
    }

    /** At the beginning of a sentence. */
    String capital() {
        return DockerText.capital(word);
    }
}

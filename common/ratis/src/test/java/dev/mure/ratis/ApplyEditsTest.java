package dev.mure.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApplyEditsTest {

    private static final String ORIGINAL = "one\ntwo\nthree\nfour\n";

    @TempDir
    Path module;

    @BeforeEach
    void createSourcesJar() throws IOException {
        Path jar = Files.createDirectories(module.resolve("target/dependency")).resolve("lib-sources.jar");
        try (FileSystem content = FileSystems.newFileSystem(jar, Map.of("create", "true"))) {
            write(content.getPath("/A.java"), ORIGINAL);
            write(content.getPath("/META-INF/NOTICE"), "notice");
            write(content.getPath("/META-INF/maven/lib/pom.properties"), "version=1");
        }
        write(module.resolve("src/main/sources.sha256"), ApplyEdits.sha256(jar) + "  lib-sources.jar\n");
    }

    @Test
    void lineNumbersReferToTheOriginal() throws IOException {
        edit("1.edit", "# Why;@ A.java;replace 2;+2a;+2b;after 4;+five");
        edit("2.edit", "@ A.java;after 1;+1b;delete 3-4;after 4;+six");

        run();

        assertThat(output("a/A.java")).hasContent(ORIGINAL);
        assertThat(Files.readAllLines(output("b/A.java"))).containsExactly(
                "// Modified by the Mure project: 1.edit, 2.edit", "one", "1b", "2a", "2b", "five", "six");
        assertThat(output("resources/META-INF/EDITS")).content().contains("1.edit", "# Why", "+six");
        assertThat(output("resources/META-INF/lib/NOTICE")).hasContent("notice");
        assertThat(output("resources/META-INF/maven/lib/pom.properties")).hasContent("version=1");
    }

    @Test
    void removedInputLeavesNoOutput() throws IOException {
        Path edit = edit("1.edit", "@ A.java;delete 1");
        Path ownClass = write(module.resolve("src/main/java/p/B.java"), "ours");
        run();
        assertThat(output("b/p/B.java")).hasContent("ours");

        Files.delete(edit);
        Files.delete(ownClass);
        run();

        assertThat(output("b/A.java")).hasContent(ORIGINAL);
        assertThat(output("b/p/B.java")).doesNotExist();
        assertThat(output("resources/META-INF/EDITS")).isEmptyFile();
    }

    @Test
    void unchangedOutputIsNotWrittenAgain() throws IOException {
        edit("1.edit", "@ A.java;delete 1");
        run();
        Files.setLastModifiedTime(output("b/A.java"), FileTime.fromMillis(0));

        run();

        assertThat(Files.getLastModifiedTime(output("b/A.java")).toMillis()).isZero();
    }

    @Test
    void omitsOnlyAnEditThatExists() throws IOException {
        edit("1.edit", "@ A.java;delete 1");

        run("1.edit");

        assertThat(output("b/A.java")).hasContent(ORIGINAL);
        assertThatThrownBy(() -> run("2.edit")).hasMessageEndingWith("there is no edit 2.edit");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            @ A.java;insert 1              | 1.edit:2: malformed line 'insert 1'
            @ A.java;delete 99999999999    | 1.edit:2: malformed line
            @ B.java;delete 1              | 1.edit:1: Ratis has no file 'B.java'
            delete 1                       | 1.edit:1: no file is selected
            @ A.java;+x                    | 1.edit:2: misplaced '+' line
            @ A.java;delete 1;+x           | 1.edit:3: misplaced '+' line
            @ A.java;replace 1             | 1.edit:2: the command has no new lines
            @ A.java;after 1-2;+x          | 1.edit:2: 'after' takes no range
            @ A.java;delete 0              | 1.edit:2: invalid range
            @ A.java;delete 3-2            | 1.edit:2: invalid range
            @ A.java;after 5;+x            | 1.edit:2: line 5 is past the end of A.java, which has 4 lines
            @ A.java;delete 1-2;delete 2   | 1.edit:3: the command overlaps
            @ A.java;after 1;+x;delete 1-2 | 1.edit:2: the command overlaps
            @ A.java                       | 1.edit: the edit changes nothing
            """)
    void rejectsAnInvalidEditInOneLine(String lines, String message) throws IOException {
        edit("1.edit", lines);

        assertThatThrownBy(this::run).hasMessageContaining(message).message().hasLineCount(1);
    }

    @Test
    void rejectsAMisnamedEdit() throws IOException {
        edit("1.patch", "@ A.java;delete 1");

        assertThatThrownBy(this::run).hasMessageContaining("1.patch: not an edit");
    }

    @Test
    void rejectsAClassThatWouldReplaceOneOfRatis() throws IOException {
        write(module.resolve("src/main/java/A.java"), "ours");

        assertThatThrownBy(this::run).hasMessageContaining("A.java: Ratis has this file too");
    }

    @Test
    void rejectsAJarWithAnotherChecksum() throws IOException {
        write(module.resolve("target/dependency/lib-sources.jar"), "other");

        assertThatThrownBy(this::run).hasMessageContaining("lib-sources.jar: wrong SHA-256");
    }

    private void run(String... omittedEdits) throws IOException {
        ApplyEdits.run(module, module.resolve("out"), List.of(omittedEdits));
    }

    private Path output(String name) {
        return module.resolve("out").resolve(name);
    }

    private Path edit(String name, String lines) throws IOException {
        return write(module.resolve("src/main/edits").resolve(name), lines.replace(';', '\n'));
    }

    private static Path write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }
}

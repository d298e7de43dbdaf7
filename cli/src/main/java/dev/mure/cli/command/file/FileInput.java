package dev.mure.cli.command.file;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.context.PrivateFile;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The two arguments of a command that reads the content of a secret or config. The content is read as bytes, because it
 * may be binary.
 *
 * @param name the name of the secret or config
 * @param file the file to read; {@code -} for standard input
 */
record FileInput(String name, String file) {

    static FileInput of(List<String> arguments) {
        if (arguments.size() < 2) {
            throw new CliUsageException(
                    "missing argument: " + (arguments.isEmpty() ? "NAME" : "FILE, or - for standard input"));
        }
        if (arguments.size() > 2) {
            throw new CliUsageException(
                    "unexpected argument \"" + arguments.get(2) + "\": expected only NAME and FILE");
        }
        return new FileInput(arguments.getFirst(), arguments.get(1));
    }

    ByteString read(FileNoun noun, Invocation invocation) {
        byte[] bytes;
        try (InputStream in = file.equals("-") ? invocation.in() : Files.newInputStream(Path.of(file))) {
            bytes = in.readNBytes(noun.maxBytes() + 1);
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE, sourceName() + " can't be read: " + PrivateFile.reason(e));
        }
        if (bytes.length == 0 || bytes.length > noun.maxBytes()) {
            throw new CommandException(ExitCode.FAILURE,
                    sourceName() + (bytes.length == 0 ? " is empty" : " is too large") + ": a " + noun.displayName()
                            + " has 1 to " + noun.maxBytes() + " bytes");
        }
        ByteString content = ByteString.copyFrom(bytes);
        if (noun == FileNoun.SECRET && isOneLineWithNewline(content)) {
            invocation.warn(
                    List.of(sourceName() + " ends with a newline, which is part of the secret: to leave it out, use"
                            + " printf %s instead of echo"));
        }
        return content;
    }

    /**
     * True for content such as a password piped from echo. Keys and certificates have several lines and need their
     * final newline.
     */
    private static boolean isOneLineWithNewline(ByteString content) {
        return content.isValidUtf8() && content.toStringUtf8().indexOf('\n') == content.toStringUtf8().length() - 1;
    }

    private String sourceName() {
        return file.equals("-") ? "standard input" : file;
    }
}

package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.format.ControlCharacters;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.docker.DockerText;
import dev.mure.docker.FileDocument;
import dev.mure.v1.FileView;
import dev.mure.v1.Label;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.ListFilesResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure secret inspect}, which never shows the content, and {@code mure config inspect}, which does. */
record FileInspect(FileNoun noun) implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(InspectFlags.declare(
                FlagSpecs.command("[OPTIONS] " + noun.argumentLabel() + " [" + noun.argumentLabel() + "...]",
                        "Show details of one or more " + noun.displayName() + "s"
                                + (noun == FileNoun.SECRET ? ", without their content." : ".")),
                "{{.Spec.Name}}")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> names = flags.requireArguments(noun.argumentLabel());
        boolean pretty = InspectFlags.isPretty(flags);
        List<String> errors = new ArrayList<>();
        List<Object> documents = new ArrayList<>();
        for (String name : names) {
            try {
                ListFilesResponse response = invocation.client().call(ListFilesRequest.newBuilder()
                        .setKind(noun.kind()).addFiles(name).setWithData(true)
                        .setConsistency(StaleReads.consistency(flags)).build(), ListFilesResponse.getDefaultInstance());
                StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
                FileView file = response.getFiles(0);
                if (pretty) {
                    invocation.out().append(formatPretty(ControlCharacters.escape(file)));
                } else {
                    documents.add(FileDocument.of(file, noun.kind()));
                }
            } catch (ControlApiException e) {
                if (e.code() != Code.NOT_FOUND) {
                    throw e;
                }
                errors.add("no such " + noun.displayName() + ": " + name);
            }
        }
        if (!pretty) {
            InspectFlags.print(invocation, documents);
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Formats the file like Docker, which aligns configs with tabs and secrets with spaces. */
    private String formatPretty(FileView file) {
        boolean secret = noun == FileNoun.SECRET;
        StringBuilder text = new StringBuilder();
        text.append(secret ? "ID:              " : "ID:\t\t\t").append(file.getId());
        text.append(secret ? "\nName:              " : "\nName:\t\t\t").append(file.getName());
        if (file.getLabelsCount() > 0) {
            text.append("\nLabels:");
            for (Label label : file.getLabelsList()) {
                text.append("\n - ").append(label.getKey());
                if (!label.getValue().isEmpty()) {
                    text.append('=').append(label.getValue());
                }
            }
        }
        text.append(secret ? "\nDriver:            " : "");
        text.append(secret ? "\nCreated at:        " : "\nCreated at:            \t")
                .append(DockerText.formatUtc(file.getCreatedAt()));
        text.append(secret ? "\nUpdated at:        " : "\nUpdated at:            \t")
                .append(DockerText.formatUtc(file.getUpdatedAt()));
        if (!secret) {
            text.append("\nData:\n").append(file.getData().toStringUtf8());
        }
        return text.append('\n').toString();
    }
}

package dev.mure.cli.command.file;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.v1.FileView;
import dev.mure.v1.Label;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.ListFilesResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure secret ls} and {@code mure config ls}. */
record FileList(FileNoun noun) implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(
                FormatFlags.declareForLists(FlagSpecs.command("[OPTIONS]", "List " + noun.displayName() + "s."),
                        "id, label, name"))
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, "id", "label", "name");
        ListFilesResponse response = invocation.client().call(ListFilesRequest.newBuilder().setKind(noun.kind())
                .setConsistency(StaleReads.consistency(flags)).build(), ListFilesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        List<FileView> files = new ArrayList<>();
        for (FileView file : response.getFilesList()) {
            if (filters.allows("id", file.getId()::startsWith)
                    && filters.allows("name", file.getName()::startsWith)
                    && filters.allowsLabels(file.getLabelsList())) {
                files.add(file);
            }
        }
        files.sort((left, right) -> NaturalOrder.compare(left.getName(), right.getName()));
        return FormatFlags.print(listing(files, invocation.environment().time().now()),
                files.stream().map(FileView::getId).toList(), invocation);
    }

    private Listing listing(List<FileView> files, Instant now) {
        Listing listing = new Listing(List.of(new Listing.Column("ID", "ID"), new Listing.Column("Name", "NAME"),
                new Listing.Column("Driver", "DRIVER", noun == FileNoun.SECRET),
                new Listing.Column("CreatedAt", "CREATED"), new Listing.Column("UpdatedAt", "UPDATED"),
                new Listing.Column("Labels", "LABELS", false)));
        for (FileView file : files) {
            listing.add(file.getId(), file.getName(), "",
                    HumanDuration.ago(DockerText.since(file.getCreatedAt(), now)),
                    HumanDuration.ago(DockerText.since(file.getUpdatedAt(), now)), formatLabels(file.getLabelsList()));
        }
        return listing;
    }

    private static String formatLabels(List<Label> labels) {
        List<String> pairs = new ArrayList<>();
        for (Label label : labels) {
            pairs.add(label.getKey() + '=' + label.getValue());
        }
        return String.join(",", pairs);
    }
}

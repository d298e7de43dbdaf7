package dev.mure.cli.command.image;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.docker.text.ByteSize;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.ImageView;
import dev.mure.v1.ListImagesRequest;
import dev.mure.v1.ListImagesResponse;
import dev.mure.v1.NamedObject;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure image ls}: prints one row for each version of a pushed image. */
final class ImageList implements Command {

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs.command("[OPTIONS]", "List the pushed images, the newest version of a name first.",
                "", "An older version is listed while a service runs it or can be rolled back to it.");
        return StaleReads.declare(FormatFlags.declareForLists(specs, "dangling, name, node", "Print only names."))
                .flag("--no-trunc", "Do not truncate digests.")
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, "dangling", "name", "node");
        filters.requireBoolean("dangling");
        ListImagesResponse response = invocation.client().call(
                ListImagesRequest.newBuilder().setConsistency(StaleReads.consistency(flags)).build(),
                ListImagesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        List<ImageView> images = response.getImagesList().stream().filter(image -> matches(image, filters)).toList();
        return FormatFlags.print(listing(images, flags.isSet("--no-trunc"), invocation.environment().time().now()),
                images.stream().map(image -> image.getImage().getName()).distinct().toList(), invocation);
    }

    private static boolean matches(ImageView view, FilterFlag filters) {
        return filters.allows("dangling", Boolean.toString(view.getServiceNamesCount() == 0)::equals)
                && filters.allows("name", view.getImage().getName()::contains)
                && filters.allows("node", view.getNodeNamesList()::contains);
    }

    private static Listing listing(List<ImageView> images, boolean fullDigests, Instant now) {
        boolean built = images.stream().anyMatch(view -> view.getImage().getImage().hasOrigin());
        Listing listing = new Listing(List.of(new Listing.Column("Name", "NAME"),
                new Listing.Column("Digest", "DIGEST"), new Listing.Column("Platform", "PLATFORM"),
                new Listing.Column("Size", "SIZE"), new Listing.Column("Pushed", "PUSHED"),
                new Listing.Column("Copies", "COPIES"), new Listing.Column("Services", "USED BY"),
                new Listing.Column("Nodes", "NODES", false), new Listing.Column("Commit", "COMMIT", built),
                new Listing.Column("Stacks", "BUILT FOR", built)));
        for (ImageView view : images) {
            NamedObject image = view.getImage();
            ImageContent content = image.getImage().getContent();
            ImageOrigin origin = image.getImage().getOrigin();
            listing.add(image.getName(),
                    fullDigests ? content.getDigest() : ReleaseText.shortDigest(content.getDigest()),
                    NodePlatforms.format(content.getPlatform()), ByteSize.format(content.getSizeBytes()),
                    HumanDuration.print(DockerText.since(image.getMeta().getCreatedAt(), now)) + " ago",
                    view.getNodeNamesCount() + "/" + view.getDesiredCopies(),
                    String.join(", ", view.getServiceNamesList()), String.join(", ", view.getNodeNamesList()),
                    ReleaseText.shortCommit(origin.getCommit()), String.join(", ", origin.getStacksList()));
        }
        return listing;
    }
}

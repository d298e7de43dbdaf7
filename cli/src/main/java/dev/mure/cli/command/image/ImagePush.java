package dev.mure.cli.command.image;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.text.ByteSize;
import dev.mure.node.registry.ImageLimits;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.PutImageResponse;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure image push}. */
final class ImagePush implements Command {
    private static final String PLATFORM = "--platform";

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] NAME[:TAG]", "Send an image from your docker to the cluster.", "",
                "Only the layers that the cluster lacks are sent. An image can have "
                        + ByteSize.format(ImageLimits.MAX_IMAGE_BYTES)
                        + ". Running services keep their image until you update them.")
                .value(PLATFORM, "OS/ARCH", "The platform to send. Default: the one that most nodes run.")
                .flag("-q", "--quiet", "Print only the image's digest.")
                .footer("", "Example:", "  mure image push app:1", "  mure service create --name app app:1")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String name = name(flags.onlyArgument("NAME"));
        ImagePlatform requested = requestedPlatform(flags);
        ImageSender sender = new ImageSender(invocation, LocalDocker.find(invocation.environment()));
        NodePlatforms nodes = NodePlatforms.fetch(invocation.client());
        PutImageRequest upload;
        try (SavedImage image = sender.save(name, name, nodes, requested)) {
            invocation.warn(nodes.warnings(name, image.description().getContent().getPlatform()));
            upload = sender.upload(image);
        }
        PutImageResponse response = sender.commit(upload);
        invocation.warn(response.getWarningsList());
        if (flags.isSet("--quiet")) {
            invocation.out().append(upload.getContent().getDigest()).append('\n');
        } else {
            invocation.out().append("Image " + response.getName())
                    .append(response.getChanged() ? " is pushed\n" : " is up to date\n");
        }
        return ExitCode.OK;
    }

    private static String name(String argument) {
        if (argument.contains("@") || argument.matches("sha256:.*|[0-9a-f]{64}")) {
            throw new CliUsageException(
                    "a pushed image needs a name, not a digest: run 'docker tag " + argument + " NAME:TAG' first");
        }
        return ImageSender.withTag(argument);
    }

    private static @Nullable ImagePlatform requestedPlatform(Flags flags) {
        String text = flags.value(PLATFORM);
        if (text != null && !text.matches("[a-z]+/[a-z0-9_]+(/\\w+)?")) {
            throw Flags.invalid(PLATFORM, text, "a platform such as linux/arm64");
        }
        return text == null ? null : NodePlatforms.parse(text);
    }
}

package dev.mure.cli.command.image;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.PlanFlags;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.docker.DockerText;
import dev.mure.v1.ImageView;
import dev.mure.v1.ImageView.Usage;
import dev.mure.v1.ListImagesRequest;
import dev.mure.v1.ListImagesResponse;
import dev.mure.v1.RemoveImageRequest;
import dev.mure.v1.RemoveImageResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure image prune}. The leader checks each image again, because it may be deployed or pushed meanwhile. */
final class ImagePrune implements Command {

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]", "Remove the pushed images that nothing needs.", "",
                "An image stays while a service or a stack runs it, is being deployed with it or can be rolled back to"
                        + " it, and for an hour after each push. The cluster may hold the only copy, so on a terminal"
                        + " you are asked first. To prune automatically, see 'mure swarm update --prune-images-after'.")
                .list("--filter", "until=DURATION", "Only images that were first pushed at least this long ago.")
                .flag("-f", "--force", "Do not ask.")
                .plan("Dry run: show what would be removed.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        boolean plan = PlanFlags.isPlan(flags);
        List<ImageView> images = listImages(invocation);
        List<String> unused = names(images, Usage.USAGE_UNUSED);
        List<String> justPushed = names(images, Usage.USAGE_JUST_PUSHED);
        if (!justPushed.isEmpty()) {
            invocation.warn(List.of("keeping " + count(justPushed.size()) + " pushed within the last hour, such as "
                    + justPushed.getFirst() + ": 'mure image rm' removes one at once"));
        }
        if (unused.isEmpty()) {
            invocation.out().append("Nothing to prune.\n");
        } else if (plan) {
            unused.forEach(name -> invocation.out().append("Would remove " + name + "\n"));
        } else {
            if (!flags.isSet("--force")) {
                invocation.confirm(String.join("\n", unused) + "\nThe cluster may hold the only copy. Remove "
                        + count(unused.size()) + "?");
            }
            unused.forEach(name -> remove(invocation, name));
        }
        return PlanFlags.exitCode(flags, !unused.isEmpty());
    }

    /** Returns the newest version of each name that passes the filter. */
    private static List<ImageView> listImages(Invocation invocation) {
        List<Duration> minimumAges = new FilterFlag(invocation.flags(), "until").valuesOf("until").stream()
                .map(text -> Flags.duration("--filter until", text)).toList();
        List<ImageView> images = invocation.client()
                .call(ListImagesRequest.getDefaultInstance(), ListImagesResponse.getDefaultInstance()).getImagesList();
        Instant now = invocation.environment().time().now();
        return images.stream().filter(view -> !view.getImage().getSuperseded()).filter(view -> {
            Duration age = DockerText.since(view.getImage().getMeta().getCreatedAt(), now);
            return minimumAges.stream().allMatch(minimum -> age.compareTo(minimum) >= 0);
        }).toList();
    }

    private static List<String> names(List<ImageView> images, Usage usage) {
        return images.stream().filter(view -> view.getUsage() == usage).map(view -> view.getImage().getName()).toList();
    }

    private static void remove(Invocation invocation, String name) {
        try {
            invocation.client().call(RemoveImageRequest.newBuilder().setRequest(invocation.newRequestId(0))
                    .setName(name).setPrune(true).build(), RemoveImageResponse.getDefaultInstance());
            invocation.out().append("Removed " + name + "\n").flush();
        } catch (ControlApiException e) {
            if (e.code() == Code.FAILED_PRECONDITION) {
                invocation.warn(List.of("skipped: " + e.getMessage()));
            } else if (e.code() != Code.NOT_FOUND) {
                throw e;
            }
        }
    }

    private static String count(int images) {
        return images + (images == 1 ? " image" : " images");
    }
}

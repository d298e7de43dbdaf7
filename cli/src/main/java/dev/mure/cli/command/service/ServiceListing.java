package dev.mure.cli.command.service;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.format.PortListText;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServiceView;
import java.util.List;

/** The service table shared by {@code service ls} and {@code stack services}. */
public final class ServiceListing {
    private ServiceListing() {}

    /** Prints the services according to {@code --format} and {@code --quiet}. */
    public static ExitCode print(List<ServiceView> services, Invocation invocation) {
        Flags flags = invocation.flags();
        services.sort((left, right) -> NaturalOrder.compare(left.getSpec().getName(), right.getSpec().getName()));
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            for (ServiceView service : services) {
                invocation.out().append(DockerText.shortId(service.getId())).append('\n');
            }
            return ExitCode.OK;
        }
        Listing listing = new Listing(List.of(new Listing.Column("ID", "ID"), new Listing.Column("Name", "NAME"),
                new Listing.Column("Mode", "MODE"), new Listing.Column("Replicas", "REPLICAS"),
                new Listing.Column("Image", "IMAGE"),
                new Listing.Column("Ports", "PORTS"), new Listing.Column("Error", "ERROR", hasErrors(services))));
        for (ServiceView service : services) {
            listing.add(DockerText.shortId(service.getId()), service.getSpec().getName(), mode(service),
                    replicas(service),
                    DockerText.withoutDigest(service.getSpec().getTask().getContainer().getImage()),
                    PortListText.printRanges(service.getSpec().getEndpoint().getPortsList()),
                    service.getTrouble().isEmpty() ? "" : "\"" + service.getTrouble().replace('\n', ' ') + "\"");
        }
        return FormatFlags.print(listing, invocation);
    }

    /** True if any service has an error; otherwise the table has only Docker's columns. */
    private static boolean hasErrors(List<ServiceView> services) {
        for (ServiceView service : services) {
            if (!service.getTrouble().isEmpty()) {
                return true;
            }
        }
        return false;
    }

    static String mode(ServiceView service) {
        return switch (service.getSpec().getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> "replicated";
            case GLOBAL -> "global";
            case REPLICATED_JOB -> "replicated job";
            case GLOBAL_JOB -> "global job";
        };
    }

    /**
     * Formats the replica count like Docker, which omits the per-node maximum for jobs and shows their completions
     * instead. A job that waits for its schedule shows the time of its next run.
     */
    private static String replicas(ServiceView service) {
        String running = service.getRunningTasks() + "/" + service.getDesiredTasks();
        ScheduleStatus status = service.getScheduleStatus();
        if (service.hasScheduleStatus() && status.getRunsList().stream().allMatch(ScheduledRun::hasEndedAt)) {
            return running + " (" + new ScheduleText(service.getSpec().getSchedule()).nextRun(status) + ")";
        }
        int perNode = service.getSpec().getTask().getPlacement().getMaxReplicas();
        return switch (service.getSpec().getModeCase()) {
            case REPLICATED_JOB -> running + " (" + service.getCompletedTasks() + "/"
                    + service.getSpec().getReplicatedJob().getTotalCompletions() + " completed)";
            case GLOBAL_JOB -> running + " (" + service.getCompletedTasks() + "/"
                    + (service.getDesiredTasks() + service.getCompletedTasks()) + " completed)";
            case REPLICATED, GLOBAL, MODE_NOT_SET ->
                    running + (perNode == 0 ? "" : " (max " + perNode + " per node)");
        };
    }
}

package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.access.ServiceLogs;
import dev.mure.cli.command.service.ServiceListing;
import dev.mure.cli.command.tasks.TaskList;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.compose.ComposeWriter;
import dev.mure.docker.StackLabel;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ExportStackRequest;
import dev.mure.v1.ExportStackResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.ServiceView;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code stack} command group. */
public final class StackCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage stacks: applications deployed from compose files.";
    }

    @Override
    public List<String> verbs() {
        return List.of("config", "deploy", "export", "history", "logs", "ls", "ps", "rm", "rollback", "services");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "config" -> new StackConfig();
            case "deploy", "up" -> new StackDeploy();
            case "export" -> new StackExport();
            case "history" -> new StackHistoryCommand();
            case "logs" -> ServiceLogs.ofStack();
            case "ls", "list" -> new StackList();
            case "ps" -> new StackTasks();
            case "rm", "remove", "down" -> new StackRemove();
            case "rollback" -> new StackRollback();
            case "services" -> new StackServices();
            default -> null;
        };
    }

    /** {@code mure stack ps}. */
    private static final class StackTasks implements Command {
        @Override
        public CommandSpec spec() {
            return TaskList.declare(FlagSpecs.command("[OPTIONS] STACK", "List the tasks of a stack.")).build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            String stack = invocation.flags().onlyArgument("STACK");
            ListTasksRequest.Builder tasks = TaskList.filter(invocation).toBuilder();
            for (ServiceView service : invocation.client().call(ListServicesRequest.newBuilder()
                    .addLabels(StackLabel.KEY + '=' + stack)
                    .setConsistency(tasks.getConsistency())
                    .build(), ListServicesResponse.getDefaultInstance()).getServicesList()) {
                tasks.addServices(service.getId());
            }
            if (tasks.getServicesCount() == 0) {
                throw new CommandException(ExitCode.FAILURE, "nothing found in stack: " + stack);
            }
            ListTasksResponse response =
                    invocation.client().call(tasks.build(), ListTasksResponse.getDefaultInstance());
            StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
            TaskList.print(new ArrayList<>(response.getTasksList()), invocation);
            return ExitCode.OK;
        }
    }

    /** {@code mure stack services}. */
    private static final class StackServices implements Command {
        @Override
        public CommandSpec spec() {
            return StaleReads.declare(FormatFlags.declareForLists(
                    FlagSpecs.command("[OPTIONS] STACK", "List the services of a stack."), "id, label, name")).build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            Flags flags = invocation.flags();
            String stack = flags.onlyArgument("STACK");
            FilterFlag filters = new FilterFlag(flags, "id", "label", "name");
            ListServicesResponse response = invocation.client().call(ListServicesRequest.newBuilder()
                    .addAllIds(filters.valuesOf("id"))
                    .addAllNames(filters.valuesOf("name"))
                    .addAllLabels(filters.valuesOf("label"))
                    .addLabels(StackLabel.KEY + '=' + stack)
                    .setConsistency(StaleReads.consistency(flags))
                    .build(), ListServicesResponse.getDefaultInstance());
            StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
            if (response.getServicesCount() == 0) {
                return StackText.reportEmpty(stack, invocation);
            }
            return ServiceListing.print(new ArrayList<>(response.getServicesList()), invocation);
        }
    }

    /** {@code mure stack config}. */
    private static final class StackConfig implements Command {

        @Override
        public CommandSpec spec() {
            return ComposeFlags.declare(FlagSpecs.command("[OPTIONS] [STACK]",
                    "Validate compose files and print them merged and interpolated. Needs no cluster.", "",
                    "STACK is the default of COMPOSE_PROJECT_NAME, as in a deployment. Without it, that is the"
                            + " name in the files, or else that of their directory."))
                    .flag("--skip-interpolation", "Do not interpolate variables.")
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            String merged = ComposeFlags.read(invocation, !invocation.flags().isSet("--skip-interpolation"),
                    project -> {
                        project.check();
                        return project.config();
                    });
            invocation.out().append(merged);
            return ExitCode.OK;
        }
    }

    /** {@code mure stack export}. */
    private static final class StackExport implements Command {

        @Override
        public CommandSpec spec() {
            return StaleReads.declare(FlagSpecs.command("[OPTIONS] STACK",
                    "Print a running stack as a compose file.", "",
                    "Deploying the file changes nothing, unless a warning says otherwise. Each image has its digest,"
                            + " if Mure has recorded one, so a moved tag has no effect. Includes the content of configs,"
                            + " and changes made by hand, which warnings name. Secrets are referenced by name only."
                            + " Read-only operators get placeholders for the values of variables, which cannot be deployed."))
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            ExportStackResponse exported = invocation.client().call(ExportStackRequest.newBuilder()
                    .setStack(invocation.flags().onlyArgument("STACK"))
                    .setConsistency(StaleReads.consistency(invocation.flags()))
                    .build(), ExportStackResponse.getDefaultInstance());
            StaleReads.printNotice(invocation, exported.getStaleness(), exported.getIndex());
            invocation.warn(exported.getWarningsList());
            invocation.out().append(
                    ComposeWriter.write(withImageLabels(exported.getStack()),
                            ExtensionTable.flagKeys(invocation.environment())));
            return ExitCode.OK;
        }

        /**
         * Gives each image with a digest the label that its file implies, so that the file need not spell one out. A
         * deployment of the digest that a service runs keeps the stored label.
         */
        private static StackSpec withImageLabels(StackSpec stack) {
            StackSpec.Builder labelled = stack.toBuilder();
            for (StackService.Builder service : labelled.getServicesBuilderList()) {
                String image = service.getSpec().getTask().getContainer().getImage();
                for (Label.Builder label : service.getSpecBuilder().getLabelsBuilderList()) {
                    if (label.getKey().equals(StackLabel.IMAGE_KEY) && ImageName.parse(image).digest().isPresent()) {
                        label.setValue(image);
                    }
                }
            }
            return labelled.build();
        }
    }
}

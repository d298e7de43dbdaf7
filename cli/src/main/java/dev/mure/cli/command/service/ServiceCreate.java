package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.ChangeFollower;
import dev.mure.cli.command.service.flags.ImageFlags;
import dev.mure.cli.command.service.flags.MessageFlag;
import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.client.transport.Code;
import dev.mure.docker.text.RandomName;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service create}. */
final class ServiceCreate implements Command {
    private static final String EXIT_CODE_HELP =
            "Waits until all tasks are running. Exits with 13 if no further task starts within the update progress"
                    + " deadline.";
    private static final int MAX_RANDOM_NAME_ATTEMPTS = 5;

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = FlagSpecs
                .command("[OPTIONS] IMAGE [COMMAND] [ARG...]",
                        "Create a service: a number of tasks that run the same image.", "", EXIT_CODE_HELP)
                .value("--name", "NAME", "Name of the service; generated if omitted.")
                .value("--mode", "MODE",
                        "replicated (default): a number of tasks; global: one task on each node; replicated-job and"
                                + " global-job: the same for tasks that run to completion once, and again on 'service"
                                + " update --force'. With --schedule, the default is replicated-job.")
                .list("--env-file", "FILE",
                        "File of KEY=VALUE lines, read literally: quotes are part of the value. May be repeated.");
        return SpecFlags.declare(ImageFlags.declare(MessageFlag.declare(SpecFlags.declareLists(specs))))
                .footer("", "Example:",
                        "  mure service create --name web --replicas 3 --publish 8080:80 nginx:1.27")
                .stopAtFirstArgument().build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        if (flags.requireArguments("IMAGE").getFirst().isEmpty()) {
            throw new CliUsageException("missing argument: IMAGE");
        }
        CreateServiceResponse created = create(invocation, flags.value("--name"));
        invocation.warn(created.getWarningsList());
        SpecFlags.warnOfInit(invocation);
        invocation.out().append(created.getId()).append('\n');
        return ChangeFollower.follow(invocation, created.getId(), created.getId(), created.getIndex(),
                UpdateGoals.stable());
    }

    private static CreateServiceResponse create(Invocation invocation, @Nullable String name) {
        CreateServiceRequest.Builder request =
                CreateServiceRequest.newBuilder().setImageChoice(ImageFlags.choice(invocation.flags()))
                        .setMessage(MessageFlag.value(invocation.flags()));
        ImageFlags.login(invocation.flags(), invocation.environment(), invocation.flags().arguments().getFirst())
                .ifPresent(request::setRegistryLogin);
        for (int attempt = 1;; attempt++) {
            String serviceName = name != null ? name : RandomName.generate(RandomGenerator.getDefault());
            try {
                return invocation.client()
                        .call(request.setRequest(invocation.newRequestId(0))
                                .setSpec(SpecFlags.forCreate(invocation.flags(), serviceName, invocation.environment()))
                                .build(), CreateServiceResponse.getDefaultInstance(),
                                ControlClient.imageLookupTime(request.getImageChoice()));
            } catch (ControlApiException e) {
                if (name != null || e.code() != Code.ALREADY_EXISTS || attempt == MAX_RANDOM_NAME_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}

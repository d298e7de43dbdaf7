package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.GetUnlockKeyRequest;
import dev.mure.v1.GetUnlockKeyResponse;
import dev.mure.v1.RotateUnlockKeyRequest;
import dev.mure.v1.RotateUnlockKeyResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm unlock-key}, with Docker's output. */
final class SwarmUnlockKey implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("[OPTIONS]", "Print the key that unlocks managers after a start.", "",
                        "The key exists only while autolock is on. A manager that is down during a rotation needs"
                                + " the old key.")
                .flag("-q", "--quiet", "Print the key only.")
                .flag("--rotate", "Rotate the unlock key and the key that encrypts the managers' data.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        boolean quiet = flags.isSet("--quiet");
        if (flags.isSet("--rotate")) {
            invocation.client().call(
                    RotateUnlockKeyRequest.newBuilder().setRequest(invocation.newRequestId(0)).build(),
                    RotateUnlockKeyResponse.getDefaultInstance());
            if (!quiet) {
                invocation.out().append("Successfully rotated manager unlock key.\n\n");
            }
        }
        String key = invocation.client()
                .call(GetUnlockKeyRequest.getDefaultInstance(), GetUnlockKeyResponse.getDefaultInstance())
                .getUnlockKey();
        if (key.isEmpty()) {
            throw new CommandException(ExitCode.FAILURE, "no unlock key is set");
        }
        invocation.out().append(quiet ? key + "\n" : UnlockText.of(key));
        return ExitCode.OK;
    }
}

package dev.mure.cli.command.ui;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.UserLocale;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure ui}: serves the web UI. */
public final class UiCommand implements Command {
    private static final int MAX_PORT = 65_535;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]", "Open the web UI in a browser.", "",
                "Serves the web UI on 127.0.0.1 until Ctrl-C. The UI has your permissions, so its address contains"
                        + " an access key: do not share it. From another machine: ssh -L PORT:127.0.0.1:PORT.")
                .flag("--no-open", "Only print the address. Otherwise $BROWSER or the desktop's browser opens it.")
                .value("-p", "--port", "PORT", "Port to listen on. Default: a free one.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        int port = flags.has("--port") ? flags.count("--port", MAX_PORT) : 0;
        if (invocation.usesDeployCertificate()) {
            throw new CommandException(ExitCode.FAILURE,
                    "the web UI shows the whole cluster: use an admin or read-only certificate");
        }
        // Otherwise a wrong address or certificate would be reported only in the browser.
        GetSwarmStatusResponse _ = invocation.client().call(GetSwarmStatusRequest.newBuilder().setOwnView(true).build(),
                GetSwarmStatusResponse.getDefaultInstance());
        try (UiServer server =
                UiServer.start(port, invocation.client(), invocation.context(), invocation.managerFlags())) {
            server.warmUp();
            invocation.out().append(server.address()).append('\n').flush();
            if (!flags.isSet("--no-open") && !openBrowser(server.oneTimeAddress(), invocation.environment())) {
                invocation.err().append("mure: no browser found: open that address in your browser, after 'ssh -L "
                        + server.port() + ":127.0.0.1:" + server.port() + " THIS_MACHINE' if it is elsewhere\n")
                        .flush();
            }
            new CountDownLatch(1).await();
        } catch (IOException e) {
            throw new CommandException(ExitCode.FAILURE,
                    "can't listen on 127.0.0.1:" + port + " (" + e.getMessage() + "): choose another --port, or none");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return ExitCode.OK;
    }

    /** Opens the address in a browser; returns true if one was started. */
    private static boolean openBrowser(String address, CliEnvironment environment) {
        String opener = environment.variable("BROWSER");
        if (opener == null && System.getProperty("os.name", "").startsWith("Mac")) {
            opener = "open";
        }
        if (opener == null && environment.variable("DISPLAY") == null
                && environment.variable("WAYLAND_DISPLAY") == null) {
            return false;
        }
        try {
            UserLocale.start(
                    new ProcessBuilder(opener == null ? "xdg-open" : opener, address).redirectOutput(Redirect.DISCARD)
                            .redirectError(Redirect.DISCARD))
                    .getOutputStream().close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}

package dev.mure.cli.command.context;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.template.TemplateObject;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure context inspect}: shows everything except the private key. */
final class ContextInspect implements Command {
    @Override
    public CommandSpec spec() {
        return FlagSpecs
                .command("[OPTIONS] [NAME...]", "Show details of one or more contexts, by default the current one.")
                .value("-f", "--format", "FORMAT", "'json' or a template such as '{{.Name}}'.").build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> names = flags.arguments().isEmpty() ? List.of(invocation.context()) : flags.arguments();
        List<Object> documents = new ArrayList<>();
        for (String name : names) {
            documents.add(document(name, invocation));
        }
        InspectFlags.print(invocation, documents);
        return ExitCode.OK;
    }

    private static TemplateObject document(String name, Invocation invocation) {
        TemplateObject document = new TemplateObject();
        document.put("Name", name);
        if (name.equals(ContextStore.DEFAULT)) {
            document.put("Description", ContextList.DEFAULT_DESCRIPTION);
            List<Object> hosts = new ArrayList<>();
            for (Endpoint endpoint : Endpoints.of(List.of(), name, invocation.environment())) {
                hosts.add(endpoint.toString());
            }
            document.put("Hosts", hosts);
            return document.putOmitted("CA", "").putOmitted("Certificate", "");
        }
        ClusterContext context = ContextStore.of(invocation.environment()).get(name);
        document.put("Description", context.description());
        document.put("Hosts", context.hosts());
        return context.credentials() == null
                ? document.putOmitted("CA", "").putOmitted("Certificate", "")
                : document.put("CA", context.credentials().ca())
                        .put("Certificate", context.credentials().certificate());
    }
}

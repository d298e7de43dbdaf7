package dev.mure.manager.simulator;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.control.FileDecisions;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.operations.stack.DeployStack;
import dev.mure.manager.operations.stack.RestrictedDeployment;
import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.simulator.TeamOracle.Command;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Domain;
import dev.mure.v1.FileKind;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.OperatorRole;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Executes a team's commands for the stack of a {@link SimulatedSite}, which is like the guide's. */
final class TeamCommands {

    private static final ByteString CI_KEY = ByteString.copyFromUtf8("key of CI");
    private static final Pattern STACK_ROLLBACK = Pattern.compile("mure stack rollback (?:--to (\\d+) )?shop");
    private static final Pattern SERVICE_ROLLBACK =
            Pattern.compile("mure service rollback (?:--keep-content )?(?:--to (\\d+) )?(\\S+)");
    private static final Pattern ACTIVATION = Pattern.compile("mure node update --availability active (\\S+)");

    private final Simulation simulation;
    private final SimulatedSite site;
    private final TeamOracle oracle;
    private final FailureAction failureAction;
    /** The content in the stack's files, if the secret is its own. */
    private Optional<String> passwordInFiles = Optional.empty();
    private long databaseVersion = 100;

    TeamCommands(Simulation simulation, SimulatedSite site, TeamOracle oracle, FailureAction failureAction) {
        this.simulation = simulation;
        this.site = site;
        this.oracle = oracle;
        this.failureAction = failureAction;
    }

    /** Creates the secret and the certificate of CI. */
    void prepare(String password, boolean ownSecret) {
        long validMillis = Duration.ofDays(365).toMillis();
        // The first use of a feature level fails if a manager does not respond.
        while (simulation.log().state().cluster().orElseThrow().getClientCertificatesCount() == 0) {
            run("issue a certificate", (state, _) -> DecisionResult.of(List.of(Mutation.newBuilder()
                    .setPutCluster(state.cluster().orElseThrow().toBuilder().addClientCertificates(
                            ClientCertificate.newBuilder().setKeyDigest(CI_KEY).setName("ci")
                                    .setRole(OperatorRole.OPERATOR_ROLE_DEPLOY)
                                    .setDeployScope(
                                            DeployScope.newBuilder().setStack(SimulatedSite.STACK).setMaxReplicas(10))
                                    .setForgetClockMillis(validMillis)
                                    .setNotAfter(Timestamps.add(state.wallTime(), Durations.fromMillis(validMillis)))))
                    .build())));
        }
        run("secret create", FileDecisions.create(simulation.ids().next(), FileKind.FILE_KIND_SECRET, "users",
                ByteString.copyFromUtf8("ann:$2y$05$" + "a".repeat(53)), false));
        if (ownSecret) {
            passwordInFiles = Optional.of(password);
            return;
        }
        run("secret create", FileDecisions.create(simulation.ids().next(), FileKind.FILE_KIND_SECRET,
                SimulatedSite.SECRET, ByteString.copyFromUtf8(password), false));
    }

    /** Does nothing if the secret is external. */
    void writePasswordToFiles(String password) {
        passwordInFiles = passwordInFiles.map(_ -> password);
    }

    void upgradeDatabaseInFiles() {
        databaseVersion++;
    }

    /** Returns false if the deployment was refused. */
    boolean deploy(String build, boolean fromCi) {
        String migration = SimulatedImage.COMPLETES.tagged(SimulatedSite.tag(build));
        ServiceSpec.Builder db = service(SimulatedSite.DB, SimulatedImage.GOOD.tagged(databaseVersion));
        db.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("shop_data")
                .setTarget("/data");
        ServiceSpec.Builder migrate =
                service(SimulatedSite.MIGRATE, migration).setReplicatedJob(ReplicatedJobMode.getDefaultInstance());
        ServiceSpec.Builder web = service(SimulatedSite.WEB, build)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(2))
                .setUpdate(UpdateConfig.newBuilder().setOrder(UpdateConfig.Order.START_FIRST)
                        .setFailureAction(failureAction));
        web.getEndpointBuilder().addDomains(domain());
        StackSpec.Builder stack = StackSpec.newBuilder()
                .setName(SimulatedSite.STACK)
                .addServices(StackService.newBuilder().setSpec(db))
                .addServices(StackService.newBuilder().setSpec(migrate).addDependsOn(SimulatedSite.DB))
                .addServices(StackService.newBuilder().setSpec(web).addDependsOn(SimulatedSite.MIGRATE));
        passwordInFiles.ifPresent(password -> stack.addSecretsBuilder().setName(SimulatedSite.SECRET)
                .setData(ByteString.copyFromUtf8(fromCi ? "" : password)));
        DeployStackRequest request = DeployStackRequest.newBuilder().setStack(stack).setMessage(build).build();

        Decision<DeployStackResponse> decision = fromCi
                ? new RestrictedDeployment(request, CI_KEY, simulation.ids(), "ci").with(Map.of())
                : new DeployStack(request, Map.of(), simulation.ids(), "admin");
        return run("deploy " + describe(build) + (fromCi ? ", from CI" : ""), Command.DEPLOYMENT, (state, now) -> {
            DecisionResult<DeployStackResponse> result = decision.decide(state, now);
            oracle.onDeployment(state, migration, result.response().getWarningsList(),
                    passwordInFiles.isPresent() && !fromCi);
            return result;
        });
    }

    private String describe(String build) {
        return build + (site.isBroken(build) ? ", which is broken" : "");
    }

    private static ServiceSpec.Builder service(String name, String image) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName(name);
        spec.getTaskBuilder().getContainerBuilder().setImage(image).addSecretsBuilder()
                .setSecretName(SimulatedSite.SECRET);
        return spec;
    }

    /** @param to the number of a deployment; 0 for the default */
    void rollBackStack(long to, boolean fromCi) {
        for (StackDeployment deployment : SimulatedSite.stack(simulation.log().state()).getHistoryList()) {
            if (deployment.getNumber() == to) {
                oracle.expectTarget(deployment);
            }
        }
        run("stack rollback --to " + to + (fromCi ? ", from CI" : ""),
                to == 0 ? Command.STACK_ROLLBACK : Command.STACK_ROLLBACK_TO,
                StackDecisions.rollBack(SimulatedSite.STACK, to, fromCi ? Optional.of(CI_KEY) : Optional.empty(),
                        simulation.ids()));
    }

    void rollBackWeb(boolean keepContent) {
        rollBackService(SimulatedSite.WEB, 0, keepContent,
                keepContent ? Command.SERVICE_ROLLBACK : Command.EXACT_ROLLBACK);
    }

    /** @param to the number of a revision; 0 for the default */
    private void rollBackService(String service, long to, boolean keepContent, Command kind) {
        for (Revision revision : TeamOracle.revisions(simulation.log().state())) {
            if (revision.getNumber() == to) {
                oracle.expectTarget(revision.getTask().getContainer().getImage());
            }
        }
        run("service rollback --to " + to + (keepContent ? " --keep-content " : " ") + service, kind,
                new RollbackService(
                        RollbackServiceRequest.newBuilder().setService(service).setToRevision(to)
                                .setKeepContent(keepContent).build()));
    }

    void abort() {
        ControlRolloutRequest.Builder request = ControlRolloutRequest.newBuilder().setService(SimulatedSite.WEB)
                .setAbort(AbortRollout.getDefaultInstance());

        run("rollout abort", Command.ABORT, new ControlRollout(request.build()));
    }

    void updateSecret(String password) {
        run("secret update " + password, Command.SECRET_UPDATE, FileDecisions.update(simulation.ids().next(),
                FileKind.FILE_KIND_SECRET, SimulatedSite.SECRET, ByteString.copyFromUtf8(password)));
    }

    void scale(int replicas) {
        updateWeb("scale " + replicas, spec -> spec.getReplicatedBuilder().setReplicas(replicas));
    }

    /** Replaces the domain, as {@code --domain-add} does. */
    void setDomain(boolean protect) {
        Domain.Builder domain =
                protect ? domain().addAllow("10.0.0.0/8").setBasicAuth("users") : domain().setCompress(true);
        updateWeb(protect ? "protect the domain" : "add an option to the domain",
                spec -> spec.getEndpointBuilder().setDomains(0, domain));
    }

    private static Domain.Builder domain() {
        return Domain.newBuilder().setName("shop.test").setTarget(80).setTls(Domain.Tls.OFF);
    }

    void updateImage(String build) {
        updateWeb("service update " + describe(build),
                spec -> spec.getTaskBuilder().getContainerBuilder().setImage(build));
    }

    private void updateWeb(String command, Consumer<ServiceSpec.Builder> change) {
        run(command, (state, now) -> {
            Service web = state.serviceByName(SimulatedSite.WEB).orElseThrow();
            ServiceSpec.Builder spec = new ServiceViews(state).spec(web).toBuilder();
            change.accept(spec);
            return new UpdateService(UpdateServiceRequest.newBuilder().setService(web.getId())
                    .setSpecVersion(web.getSpecVersion()).setSpec(spec).build(), ResolvedImage.NONE).decide(state, now);
        });
    }

    void setAvailability(String node, Node.Availability availability) {
        run(availability + " " + node, (_, _) -> DecisionResult.of(List.of(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(node).setName(node).setAvailability(availability)).build())));
    }

    /** Types the command of an explanation. Returns false if it is none that could repair the site. */
    boolean type(String command) {
        Matcher stack = STACK_ROLLBACK.matcher(command);
        Matcher service = SERVICE_ROLLBACK.matcher(command);
        Matcher activation = ACTIVATION.matcher(command);
        if (stack.matches()) {
            rollBackStack(target(stack), false);
        } else if (service.matches()) {
            rollBackService(service.group(2), target(service), command.contains("--keep-content"),
                    target(service) == 0 ? Command.SERVICE_ROLLBACK : Command.SERVICE_ROLLBACK_TO);
        } else if (activation.matches()) {
            setAvailability(activation.group(1), Node.Availability.ACTIVE);
        } else if (command.equals("mure secret update " + SimulatedSite.SECRET + " FILE")) {
            updateSecret(site.acceptedPassword());
        } else {
            return false;
        }
        return true;
    }

    private static long target(Matcher command) {
        return command.group(1) == null ? 0 : Long.parseLong(command.group(1));
    }

    private <R> void run(String command, Decision<R> decision) {
        run(command, Command.OTHER, decision);
    }

    /** Waits for a leader, and for the commit. Returns false if the request was refused. */
    private <R> boolean run(String command, Command kind, Decision<R> decision) {
        Timeline timeline = simulation.timeline();
        while (simulation.leader().isEmpty()) {
            timeline.runUntil(timeline.now() + 100);
        }
        SimulatedLeader leader = simulation.leader().orElseThrow();
        oracle.log(command);
        try {
            DecisionResult<R> result = decision.decide(leader.pending(), leader.clock());
            List<Mutation> mutations = result.mutations();
            oracle.expect(kind, mutations, warnings(result.response()));
            leader.decideForUser((_, _) -> mutations);
        } catch (RejectedException rejection) {
            oracle.log("  refused: " + rejection.getMessage());
            return false;
        }
        timeline.runUntil(timeline.now() + 100);
        return true;
    }

    private static List<String> warnings(Object response) {
        return switch (response) {
            case DeployStackResponse deployment -> deployment.getWarningsList();
            case RollBackStackResponse rollback -> rollback.getWarningsList();
            case UpdateServiceResponse update -> update.getWarningsList();
            default -> List.of();
        };
    }
}

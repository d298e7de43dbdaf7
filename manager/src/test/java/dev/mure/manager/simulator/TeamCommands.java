package dev.mure.manager.simulator;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.control.FileDecisions;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.operations.stack.RestrictedDeployment;
import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Domain;
import dev.mure.v1.FileKind;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.OperatorRole;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.UpdateServiceRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Executes a team's commands for the stack of a {@link SimulatedSite}, which is like the guide's. */
final class TeamCommands {

    private static final ByteString CI_KEY = ByteString.copyFromUtf8("key of CI");
    private static final Pattern STACK_ROLLBACK = Pattern.compile("mure stack rollback (?:--to (\\d+) )?shop");
    private static final Pattern SERVICE_ROLLBACK = Pattern.compile("mure service rollback (?:--to (\\d+) )?shop_web");
    private static final Pattern ACTIVATION = Pattern.compile("mure node update --availability active (\\S+)");

    private final Simulation simulation;
    private final SimulatedSite site;
    private final TeamOracle oracle;
    private final FailureAction failureAction;

    TeamCommands(Simulation simulation, SimulatedSite site, TeamOracle oracle, FailureAction failureAction) {
        this.simulation = simulation;
        this.site = site;
        this.oracle = oracle;
        this.failureAction = failureAction;
    }

    /** Creates the secret and the certificate of CI. */
    void prepare(String password) {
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
        run("secret create", FileDecisions.create(simulation.ids().next(), FileKind.FILE_KIND_SECRET,
                SimulatedSite.SECRET, ByteString.copyFromUtf8(password), false));
    }

    /** Returns false if the deployment was refused. */
    boolean deploy(String build, boolean fromCi) {
        String migration = SimulatedImage.COMPLETES.tagged(Long.parseLong(build.substring(build.indexOf(':') + 1)));
        ServiceSpec.Builder db = service(SimulatedSite.DB, SimulatedImage.GOOD.tagged(17));
        db.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("shop_data")
                .setTarget("/data");
        ServiceSpec.Builder migrate =
                service(SimulatedSite.MIGRATE, migration).setReplicatedJob(ReplicatedJobMode.getDefaultInstance());
        ServiceSpec.Builder web = service(SimulatedSite.WEB, build)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(2))
                .setUpdate(UpdateConfig.newBuilder().setOrder(UpdateConfig.Order.START_FIRST)
                        .setFailureAction(failureAction));
        web.getEndpointBuilder().addDomainsBuilder().setName("shop.test").setTarget(80).setTls(Domain.Tls.OFF);
        DeployStackRequest request = DeployStackRequest.newBuilder().setStack(StackSpec.newBuilder()
                .setName(SimulatedSite.STACK)
                .addServices(StackService.newBuilder().setSpec(db))
                .addServices(StackService.newBuilder().setSpec(migrate).addDependsOn(SimulatedSite.DB))
                .addServices(StackService.newBuilder().setSpec(web).addDependsOn(SimulatedSite.MIGRATE))).build();

        Decision<?> decision = fromCi
                ? new RestrictedDeployment(request, CI_KEY, simulation.ids(), "ci").with(Map.of())
                : StackDecisions.deploy(request, simulation.ids());
        return run("deploy " + build + (site.isBroken(build) ? ", which is broken" : "") + (fromCi ? ", from CI" : ""),
                decision, () -> oracle.onDeployment(build, migration));
    }

    private static ServiceSpec.Builder service(String name, String image) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName(name);
        spec.getTaskBuilder().getContainerBuilder().setImage(image).addSecretsBuilder()
                .setSecretName(SimulatedSite.SECRET);
        return spec;
    }

    /** @param to the number of a deployment; 0 for the default */
    void rollBackStack(long to, boolean fromCi) {
        run("stack rollback --to " + to + (fromCi ? ", from CI" : ""), StackDecisions.rollBack(SimulatedSite.STACK, to,
                fromCi ? Optional.of(CI_KEY) : Optional.empty(), simulation.ids()),
                () -> oracle.onStackRollback(to != 0));
    }

    /** @param to the number of a revision; 0 for the default */
    void rollBackWeb(long to) {
        oracle.duringServiceRollback(to != 0, () -> run("service rollback --to " + to, new RollbackService(
                RollbackServiceRequest.newBuilder().setService(SimulatedSite.WEB).setToRevision(to).build())));
    }

    void updateSecret(String password) {
        oracle.duringRotation(() -> run("secret update " + password, FileDecisions.update(simulation.ids().next(),
                FileKind.FILE_KIND_SECRET, SimulatedSite.SECRET, ByteString.copyFromUtf8(password))));
    }

    void scale(int replicas) {
        run("scale " + replicas, (state, now) -> {
            Service web = state.serviceByName(SimulatedSite.WEB).orElseThrow();
            return new UpdateService(UpdateServiceRequest.newBuilder().setService(web.getId())
                    .setSpecVersion(web.getSpecVersion())
                    .setSpec(new ServiceViews(state).spec(web).toBuilder()
                            .setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas)))
                    .build(), ResolvedImage.NONE).decide(state, now);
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
            rollBackWeb(target(service));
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
        run(command, decision, () -> {});
    }

    /** Waits for a leader, and for the commit. Returns false if the request was refused. */
    private <R> boolean run(String command, Decision<R> decision, Runnable ifAccepted) {
        Timeline timeline = simulation.timeline();
        while (simulation.leader().isEmpty()) {
            timeline.runUntil(timeline.now() + 100);
        }
        SimulatedLeader leader = simulation.leader().orElseThrow();
        oracle.log(command);
        try {
            List<Mutation> mutations = decision.decide(leader.pending(), leader.clock()).mutations();
            if (!mutations.isEmpty()) {
                ifAccepted.run();
            }
            leader.decideForUser((_, _) -> mutations);
        } catch (RejectedException rejection) {
            oracle.log("  refused: " + rejection.getMessage());
            return false;
        }
        timeline.runUntil(timeline.now() + 100);
        return true;
    }
}

package dev.mure.manager.simulator;

import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackView;
import dev.mure.v1.UpdateConfig.FailureAction;
import dev.mure.v1.Urgency;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Executes the commands of a {@link TeamHistory}, and repairs the site by following explanations. */
final class SimulatedTeam {

    /** Per service. */
    private static final int MAX_REPAIR_STEPS = 3;
    private static final int CHECK_INTERVAL_SECONDS = 5;
    /** Long enough for a verdict and the rollback that follows it. */
    private static final int SETTLE_SECONDS = 180;
    private static final int MAX_DEPLOYMENT_SECONDS = 1_500;

    private final Simulation simulation;
    private final TeamHistory history;
    private final SimulatedSite site;
    private final TeamOracle oracle;
    private final TeamCommands commands;
    private final FailureAction failureAction;
    private int lastBuild;
    private int lastPassword;
    private boolean deploymentAccepted;

    SimulatedTeam(Simulation simulation, TeamHistory history) {
        this.simulation = simulation;
        this.history = history;
        site = new SimulatedSite(simulation, history.hasOption("fatal-passwords"));
        oracle = new TeamOracle(simulation, site);
        failureAction = history.hasOption("pause") ? FailureAction.PAUSE : FailureAction.ROLLBACK;
        commands = new TeamCommands(simulation, site, oracle, failureAction);
    }

    String story() {
        return oracle.story();
    }

    /** Throws if a rule is violated. */
    void run() {
        simulation.start();
        pass(5);
        oracle.log("failure action " + failureAction);
        site.acceptPassword(nextPassword());
        commands.prepare(site.acceptedPassword(), history.hasOption("own-secret"));
        setTraffic(1);
        commands.deploy(SimulatedImage.GOOD.tagged(++lastBuild), false);
        awaitStack();
        pass(60);
        history.commands().stream().skip(1).map(TeamHistory::words).forEach(this::execute);
        repairIfDown();
    }

    private void execute(List<String> words) {
        boolean fromCi = words.contains("ci");
        int number =
                words.stream().filter(word -> word.matches("\\d+")).mapToInt(Integer::parseInt).findFirst().orElse(0);
        switch (words.getFirst()) {
            case "wait" -> pass(number);
            case "deploy" -> deploy(words);
            case "await" -> awaitOutcome();
            case "on-failure" -> rollBackAfterFailure(fromCi);
            case "stack-rollback" -> commands.rollBackStack(number, fromCi);
            case "service-rollback" -> commands.rollBackWeb(words.contains("keep-content"));
            case "update" -> commands.updateImage(nextBuild(words));
            case "protect" -> commands.setDomain(true);
            case "compress" -> commands.setDomain(false);
            case "abort" -> commands.abort();
            case "rotate" -> rotatePassword(words.contains("stale-files"));
            case "mistype" -> mistypePassword(words.contains("watched"));
            case "correct" -> commands.updateSecret(site.acceptedPassword());
            case "scale" -> commands.scale(number);
            case "drain" -> drain(words.contains("db")
                    ? site.databaseNode()
                    : simulation.agents().get((number - 1) % simulation.agents().size()).nodeId());
            case "crash-db" -> crashDatabase();
            case "traffic" -> setTraffic(number / 60.0);
            case "kill-leader" -> killLeader();
            case "repair" -> repairIfDown();
            default -> throw new IllegalArgumentException("unknown command " + words);
        }
    }

    private void deploy(List<String> words) {
        if (words.contains("new-password")) {
            site.acceptPassword(nextPassword());
            commands.writePasswordToFiles(site.acceptedPassword());
        }
        if (words.contains("new-db")) {
            commands.upgradeDatabaseInFiles();
        }
        deploymentAccepted = commands.deploy(nextBuild(words), words.contains("ci"));
    }

    /** A broken build runs, but fails all requests. */
    private String nextBuild(List<String> words) {
        String build = (words.contains("crashing") ? SimulatedImage.CRASHES : SimulatedImage.GOOD).tagged(++lastBuild);
        if (!words.contains("good")) {
            site.addBrokenBuild(build);
        }
        return build;
    }

    private void awaitOutcome() {
        StackView stack = awaitStack();
        if (deploymentAccepted && stack.getState() == RolloutState.ROLLOUT_STATE_COMPLETED) {
            oracle.checkOutcome(stack);
        }
    }

    /** Runs the step that a pipeline has for a failed deployment. */
    private void rollBackAfterFailure(boolean fromCi) {
        if (deploymentAccepted && awaitStack().getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED) {
            SimulatedSite.Release before = currentRelease();
            long database = databaseVersion();
            commands.rollBackStack(0, fromCi);
            awaitStack();
            Invariant.NO_ACCIDENTAL_DOWNGRADE.check(databaseVersion() == database, "a pipeline downgrades the database",
                    database);
            Invariant.ROLLS_BACK_ONCE.check(currentRelease().equals(before), "a second rollback leaves the release",
                    before);
        }
    }

    private String nextPassword() {
        return "password" + ++lastPassword;
    }

    private void rotatePassword(boolean staleFiles) {
        site.acceptPassword(nextPassword());
        commands.updateSecret(site.acceptedPassword());
        if (!staleFiles) {
            commands.writePasswordToFiles(site.acceptedPassword());
        }
    }

    /** @param watched true if the site is repaired first, and nothing else happens until the update has ended */
    private void mistypePassword(boolean watched) {
        if (watched) {
            repairIfDown();
        }
        SimulatedSite.Release before = currentRelease();
        boolean worked = !site.isDown() && site.works(before);
        commands.updateSecret("typo" + ++lastPassword);
        if (watched) {
            pass(SETTLE_SECONDS);
            if (worked && failureAction == FailureAction.ROLLBACK) {
                Invariant.ONLY_CONTENT_RESTORED.check(currentRelease().equals(before),
                        "a failed rotation stays", currentRelease());
            }
        }
    }

    /** Drains one node at a time. */
    private void drain(String nodeId) {
        for (Node node : simulation.log().state().nodes()) {
            if (node.getAvailability() == Node.Availability.DRAIN) {
                commands.setAvailability(node.getId(), Node.Availability.ACTIVE);
            }
        }
        commands.setAvailability(nodeId, Node.Availability.DRAIN);
    }

    private void crashDatabase() {
        String id = simulation.log().state().serviceByName(SimulatedSite.DB).orElseThrow().getId();
        oracle.log("the database crashes");
        simulation.agents().forEach(agent -> agent.kill(id));
    }

    private void killLeader() {
        oracle.log("the leader dies");
        simulation.changeLeader();
    }

    private void setTraffic(double requestsPerSecond) {
        oracle.log(requestsPerSecond + " requests a second");
        site.setRequestsPerSecond(requestsPerSecond);
    }

    private void repairIfDown() {
        setTraffic(1);
        settle();
        oracle.checkExplanations(simulation.log().state(), explain());
        Map<String, Integer> steps = new HashMap<>();
        while (site.isDown()) {
            ClusterState state = simulation.log().state();
            String down = site.runningDatabase(state).isPresent() ? SimulatedSite.WEB : SimulatedSite.DB;
            List<Explanation> problems =
                    explain().stream().filter(problem -> problem.getName().startsWith(down)).toList();
            Invariant.EXPLAIN_REPAIRS.check(
                    !problems.isEmpty() && problems.getFirst().getUrgency() == Urgency.URGENCY_BROKEN,
                    "explain finds nothing broken", problems);
            Explanation first = problems.getFirst();
            oracle.log("explain: " + first.getSummary() + "; " + first.getStep() + ": " + first.getCommand());
            Invariant.EXPLAIN_REPAIRS.check(steps.merge(down, 1, Integer::sum) <= MAX_REPAIR_STEPS,
                    "three steps do not repair the service", first);
            follow(first);
            settle();
        }
    }

    private void follow(Explanation explanation) {
        if (explanation.getStep().contains("deploy forward")) {
            commands.writePasswordToFiles(site.acceptedPassword());
            deploy(List.of("good"));
            return;
        }
        SimulatedSite.Release before = currentRelease();
        long database = databaseVersion();
        Invariant.EXPLAIN_REPAIRS.check(commands.type(explanation.getCommand()), "the advice repairs nothing",
                explanation);
        pass(1);
        Invariant.NO_ACCIDENTAL_DOWNGRADE.check(
                databaseVersion() >= database || explanation.getName().startsWith(SimulatedSite.DB),
                "the advice downgrades the database", explanation);
        if (!currentRelease().build().equals(before.build())) {
            oracle.checkRecommended(currentRelease());
        }
    }

    private long databaseVersion() {
        return SimulatedSite.databaseVersion(simulation.log().state());
    }

    private List<Explanation> explain() {
        return new Explanations(simulation.log().state(), simulation.log().clock(), ManagerObservations.HEALTHY).all();
    }

    private void settle() {
        pass(SETTLE_SECONDS);
        if (isStackInProgress()) {
            awaitStack();
            pass(SETTLE_SECONDS);
        }
    }

    private StackView awaitStack() {
        for (int seconds = 0; seconds < MAX_DEPLOYMENT_SECONDS && isStackInProgress(); seconds++) {
            pass(1);
        }
        StackView stack = new StackViews(simulation.log().state(), simulation.log().clock()).view(SimulatedSite.STACK);
        oracle.log("  " + stack.getState() + " " + stack.getMessage());
        return stack;
    }

    private boolean isStackInProgress() {
        return ObservedRollouts.isAnyStackChanging(simulation.log().state());
    }

    private SimulatedSite.Release currentRelease() {
        return SimulatedSite.currentRelease(simulation.log().state()).orElseThrow();
    }

    private void pass(int seconds) {
        Timeline timeline = simulation.timeline();
        for (int left = seconds; left > 0; left -= CHECK_INTERVAL_SECONDS) {
            timeline.runUntil(timeline.now() + 1_000L * Math.min(left, CHECK_INTERVAL_SECONDS));
            oracle.checkFailingReleases();
        }
    }
}

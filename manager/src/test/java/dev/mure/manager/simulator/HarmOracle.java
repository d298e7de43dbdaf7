package dev.mure.manager.simulator;

import dev.mure.manager.simulator.TeamOracle.Command;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Domain;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.Optional;

/** Checks that no rollback harms the database's data (rule 5) or opens the site, unless the team was warned. */
final class HarmOracle {

    /** True while an automatic rollback must leave the database alone. */
    private boolean databaseStays;
    /** True if a task of the database has failed since the last deployment began, or those that it superseded. */
    private boolean databaseFailed;
    private long versionBeforeDeployment;
    /** The warnings of the stack's last rollback, if the team requested that while the database ran. */
    private Optional<List<String>> rollbackWarnings = Optional.empty();

    /** @param warnings those of the command */
    void onApplied(ClusterState before, ClusterState after, Transaction transaction, Command command,
            List<String> warnings) {
        if (command == Command.DEPLOYMENT && !ObservedRollouts.isAnyStackChanging(before)) {
            databaseFailed = false;
            versionBeforeDeployment = SimulatedSite.databaseVersion(before);
        }
        for (Task task : after.tasksOfService(after.serviceByName(SimulatedSite.DB).orElseThrow().getId())) {
            databaseFailed |= TaskStates.isDesired(task) && TaskStates.hasFailed(task);
        }
        checkDatabase(before, after, command, warnings);
        if (isProtected(before) && command == Command.DEPLOYMENT) {
            Invariant.PROTECTION_STAYS.check(mention(warnings, "loses its protection"),
                    "a deployment ends a protection silently", warnings);
        }
        if (isProtected(before) && !isProtected(after)) {
            boolean deployed = SimulatedSite.deployment(after).getState() == RolloutState.ROLLOUT_STATE_UPDATING
                    && !SimulatedSite.deployment(after).hasDeployScope()
                    && !SimulatedSite.deployment(after).equals(SimulatedSite.deployment(before));
            Invariant.PROTECTION_STAYS.check(deployed || command == Command.OTHER,
                    "a rollback or a deployer ends a protection", command);
            Invariant.PROTECTION_STAYS.check(deployed || mention(warnings, "loses its protection"),
                    "an update ends a protection silently",
                    warnings);
            Invariant.PROTECTION_STAYS.check(transaction.toString().contains("protection.removed"),
                    "a protection ends without an event", command);
        }
    }

    private void checkDatabase(ClusterState before, ClusterState after, Command command, List<String> warnings) {
        Service was = before.serviceByName(SimulatedSite.DB).orElseThrow();
        if (TeamOracle.startsStackRollback(before, after, command)) {
            boolean runs = before.tasksOfService(was.getId()).stream()
                    .anyMatch(task -> task.getRevision() == was.getRevision() && TaskStates.isRunning(task));
            databaseStays = command == Command.NONE && runs && !databaseFailed;
            rollbackWarnings = Optional.of(warnings).filter(_ -> command != Command.NONE && runs);
        }
        if (SimulatedSite.deployment(after).equals(SimulatedSite.deployment(before))) {
            return;
        }
        long version = SimulatedSite.databaseVersion(before);
        boolean downgraded = SimulatedSite.databaseVersion(after) < version;
        if (databaseStays && (downgraded || (version > versionBeforeDeployment
                && ObservedRollouts.isRollback(SimulatedSite.deployment(after))))) {
            Invariant.UPGRADE_STAYS.check(!downgraded, "the database is downgraded", version);
        }
        if (downgraded) {
            rollbackWarnings
                    .ifPresent(lines -> Invariant.DOWNGRADE_WARNED.check(mention(lines, "may not read the data"),
                            "the database is downgraded without a warning", lines));
        }
    }

    private static boolean isProtected(ClusterState state) {
        Domain domain = state.serviceByName(SimulatedSite.WEB).orElseThrow().getEndpoint().getDomains(0);
        return domain.getAllowCount() > 0 && !domain.getBasicAuth().isEmpty();
    }

    private static boolean mention(List<String> warnings, String text) {
        return warnings.stream().anyMatch(warning -> warning.contains(text));
    }
}

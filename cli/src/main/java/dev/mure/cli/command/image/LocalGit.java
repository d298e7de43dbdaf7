package dev.mure.cli.command.image;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.node.CommandResult;
import dev.mure.v1.GitCommit;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Reads the commit of a build context with the user's {@code git}. A build never fails because that is impossible. */
final class LocalGit {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final String COMMIT_HEADER = "# branch.oid ";
    /** Git sets these for its hooks, where they would select the hook's repository instead of the context's. */
    private static final List<String> REPOSITORY_VARIABLES = List.of("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE");

    private LocalGit() {}

    /**
     * Returns the commit that is checked out; empty without git, a repository or a commit.
     *
     * @param context an absolute directory or a URL
     */
    static Optional<GitCommit> commitOf(CliEnvironment environment, String context) {
        Optional<Path> program = LocalPrograms.find(environment, "git");
        if (program.isEmpty() || !context.startsWith("/")) {
            return Optional.empty();
        }
        ProcessBuilder command = new ProcessBuilder(program.get().toString(), "-C", context, "--no-optional-locks",
                "status", "--porcelain=v2", "--branch", "--untracked-files=normal", "--", ".");
        command.environment().putAll(environment.variables());
        command.environment().keySet().removeAll(REPOSITORY_VARIABLES);
        try {
            CommandResult status = CommandResult.run(command, TIMEOUT);
            GitCommit commit = parse(status.output());
            return status.exitCode() == 0 && commit.getId().matches("[0-9a-f]{40}|[0-9a-f]{64}")
                    ? Optional.of(commit)
                    : Optional.empty();
        } catch (IOException | TimeoutException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    /** Every line but the headers is a changed or untracked file. */
    private static GitCommit parse(String status) {
        GitCommit.Builder commit = GitCommit.newBuilder();
        for (String line : status.lines().toList()) {
            if (line.startsWith(COMMIT_HEADER)) {
                commit.setId(line.substring(COMMIT_HEADER.length()));
            } else if (!line.startsWith("#")) {
                commit.setDirty(true);
            }
        }
        return commit.build();
    }
}

package dev.mure.agent.volumes;

import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Checks a repository, and decides whether a failure of restic proves damage. */
final class ResticChecks {

    private final ResticRunner runner;

    ResticChecks(ResticRunner runner) {
        this.runner = runner;
    }

    /** Checks that the repository has all the files that its snapshots need, and reads the parts that are due. */
    void checkDueParts() throws IOException, InterruptedException {
        if (runner.repository.getPartsCount() > 0
                && runner.repository.getPartsCount() == runner.repository.getPartCount()) {
            checkAllData();
            return;
        }
        if (runner.repository.getPartsCount() == 0) {
            checkStructure();
        }
        for (int part : runner.repository.getPartsList()) {
            check("--read-data-subset=" + part + "/" + runner.repository.getPartCount());
        }
    }

    void checkStructure() throws IOException, InterruptedException {
        check();
    }

    private void checkAllData() throws IOException, InterruptedException {
        check("--read-data");
    }

    /** Reads all data. Has a timeout of its own, whereas the managers end a backup that takes too long. */
    void verify() throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(runner.settings.verifyTimeout());
        ResticChecks limited = new ResticChecks(runner.withLimit(() -> {
            if (deadline.isExpired()) {
                throw VolumeException
                        .retryable("it did not finish within " + GoDuration.format(runner.settings.verifyTimeout()));
            }
        }));
        limited.open();
        limited.checkAllData();
    }

    /** Takes no lock, which would be exclusive, unless there is a sign of damage to prove. */
    private void check(String... options) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of("check", "--quiet", "--no-lock"));
        arguments.addAll(options.length == 0 && !runner.isLocal() ? List.of("--with-cache") : List.of(options));
        require(runner.run(arguments), options);
    }

    /** Fails if the repository does not respond in time, is missing, or has a damaged configuration. */
    private void open() throws IOException, InterruptedException {
        require(readConfiguration(runner));
    }

    private static ResticResult readConfiguration(ResticRunner repository) throws IOException, InterruptedException {
        return repository.runBriefly("cat", "config", "--no-lock");
    }

    /**
     * Looks again for a repository that seemed to be missing. Restic cannot tell the 404 of a bucket from that of a
     * proxy, so one in S3 has vanished only if it is still missing after the server has stored its successor.
     */
    void requirePresent() throws IOException, InterruptedException {
        ResticResult opened = readConfiguration(runner);
        if (opened.lacksRepository() && !runner.isLocal() && createSuccessor()) {
            opened = readConfiguration(runner);
            if (opened.lacksRepository()) {
                throw vanished();
            }
        }
        require(opened);
    }

    /** Returns false unless the successor exists afterwards. */
    private boolean createSuccessor() throws IOException, InterruptedException {
        ResticRunner successor = runner.successor(runner.number() + 1);
        ResticResult opened = readConfiguration(successor);
        return opened.lacksRepository() ? !successor.runBriefly("init").hasFailed() : opened.foundRepository();
    }

    private VolumeException vanished() {
        return new VolumeException(VolumeException.Kind.DAMAGED, "repository " + runner.location + " has vanished");
    }

    /**
     * Throws unless restic has succeeded. A sign of damage is proven by a check that has the exclusive lock and no
     * cache.
     */
    void require(ResticResult result, String... checkOptions) throws IOException, InterruptedException {
        if (result.lacksRepository() && runner.repository.getMustExist()) {
            throw runner.isLocal()
                    ? vanished()
                    : VolumeException.retryable(
                            "repository " + runner.location + " was not found: check the bucket and its server");
        }
        // Restic has one message for a wrong password and for a lost key.
        if (result.mentions("no key found") && runner.isLocal() && hasLostItsKeys()) {
            throw damaged("its key file is missing");
        }
        if (result.signOfDamage().isPresent()) {
            var _ = runner.unlock();
            List<String> arguments = new ArrayList<>(List.of("check", "--quiet"));
            arguments.addAll(List.of(checkOptions));
            ResticResult proof = runner.run(arguments);
            if (proof.signOfDamage().isPresent()) {
                throw damaged(proof.signOfDamage().get());
            }
            throw proof.hasFailed()
                    ? runner.failure(proof)
                    : VolumeException.retryable("repository " + runner.location + ": "
                            + runner.hideSecrets(result.signOfDamage().get()));
        }
        if (result.hasFailed()) {
            throw runner.failure(result);
        }
    }

    private boolean hasLostItsKeys() throws IOException {
        try (Stream<Path> keys = Files.list(Path.of(runner.location, "keys"))) {
            return keys.findAny().isEmpty();
        } catch (NoSuchFileException e) {
            return true;
        }
    }

    VolumeException damaged(String sign) {
        return new VolumeException(VolumeException.Kind.DAMAGED, "repository " + runner.location + " is damaged: "
                + runner.hideSecrets(sign).replaceAll("\\b([0-9a-f]{8})[0-9a-f]{56}\\b", "$1"));
    }
}

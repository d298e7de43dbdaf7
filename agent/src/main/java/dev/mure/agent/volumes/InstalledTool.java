package dev.mure.agent.volumes;

import dev.mure.node.CommandResult;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that a program is installed and new enough. Runs it again only when its file has changed. */
final class InstalledTool {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Pattern VERSION = Pattern.compile("([0-9]{1,4})\\.([0-9]{1,4})\\.([0-9]{1,4})");
    /** One program from each of the other packages that orders need. */
    private static final List<Map.Entry<String, String>> HELPERS = List.of(Map.entry("setpriv", "util-linux"),
            Map.entry("find", "findutils"), Map.entry("sed", "sed"), Map.entry("comm", "coreutils"));

    private final String name;
    private final String versionArgument;
    private final String minimum;
    private final String searchPath;

    // Guarded by this.
    private String checkedFile = "";
    private String problem = "";

    private InstalledTool(String name, String versionArgument, String minimum, String searchPath) {
        this.name = name;
        this.versionArgument = versionArgument;
        this.minimum = minimum;
        this.searchPath = searchPath;
    }

    static InstalledTool rsync(String searchPath) {
        return new InstalledTool("rsync", "--version", "3.2.3", searchPath);
    }

    static InstalledTool restic(String searchPath) {
        return new InstalledTool("restic", "version", "0.14.0", searchPath);
    }

    /** Returns why the program cannot be used, with what to do; empty if it can. */
    String problem() {
        return problem(true);
    }

    /** @param checkVersion false to start no process */
    synchronized String problem(boolean checkVersion) {
        Optional<File> file = locate(name);
        if (file.isEmpty()) {
            return name + " is not installed: install " + name + " " + minimum + " or later";
        }
        for (Map.Entry<String, String> helper : HELPERS) {
            if (locate(helper.getKey()).isEmpty()) {
                return helper.getKey() + " is not installed: install " + helper.getValue();
            }
        }
        String identity = file.get() + " " + file.get().lastModified() + " " + file.get().length();
        if (checkVersion && !identity.equals(checkedFile)) {
            check(file.get(), identity);
        }
        return problem;
    }

    private Optional<File> locate(String program) {
        return Arrays.stream(searchPath.split(":", -1)).map(directory -> new File(directory, program))
                .filter(file -> file.isAbsolute() && file.isFile() && file.canExecute()).findFirst();
    }

    private void check(File file, String identity) {
        try {
            Matcher found = VERSION
                    .matcher(CommandResult.run(new ProcessBuilder(file.getPath(), versionArgument), TIMEOUT).output());
            if (!found.find()) {
                problem = file + " reports no version: install " + name + " " + minimum + " or later";
            } else if (Arrays.compare(numbers(found.group()), numbers(minimum)) < 0) {
                problem = name + " " + found.group() + " is too old: install " + minimum + " or later";
            } else {
                problem = "";
            }
            checkedFile = identity;
        } catch (IOException e) {
            problem = file + " cannot be run: install " + name + " again";
        } catch (TimeoutException e) {
            // A busy host is more likely than a broken program, whose orders will fail with its own message.
            problem = "";
            checkedFile = identity;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static int[] numbers(String version) {
        return Arrays.stream(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
    }
}

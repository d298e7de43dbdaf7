package dev.mure.it.https;

import dev.mure.lab.SystemCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs {@code h2load}, which sends HTTPS requests as fast as the server responds. */
public final class H2load {

    private static final Pattern RATE = Pattern.compile("finished in .*, ([0-9.]+) req/s");
    private static final Pattern REQUESTS = Pattern.compile("requests: .* ([0-9]+) succeeded, ([0-9]+) failed");

    private H2load() {}

    /** @param failed includes responses with a status of 400 or more */
    public record Result(long succeeded, long failed, double perSecond, String output) {}

    /**
     * Returns the command line.
     *
     * @param address HOST:PORT to connect to, whatever the URL's name resolves to
     */
    public static List<String> command(String url, String address, List<String> options) {
        List<String> command = new ArrayList<>(List.of("h2load", "--connect-to=" + address));
        command.addAll(options);
        command.add(url);
        return command;
    }

    /** Runs a command that ends in {@link #command}. */
    public static Result run(List<String> command) {
        String output = SystemCommand.run(command);
        Matcher rate = RATE.matcher(output);
        Matcher requests = REQUESTS.matcher(output);
        if (!rate.find() || !requests.find()) {
            throw new IllegalStateException("unexpected output of h2load: " + output);
        }
        return new Result(Long.parseLong(requests.group(1)), Long.parseLong(requests.group(2)),
                Double.parseDouble(rate.group(1)), output);
    }
}

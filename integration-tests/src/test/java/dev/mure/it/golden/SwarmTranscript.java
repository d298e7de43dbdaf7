package dev.mure.it.golden;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A recorded session of the Docker CLI with a real Docker swarm, and the known differences in Mure's output. The
 * recording's managers h1 to h3 are renamed to m1 to m3, and its workers h4 and h5 to w4 and w5.
 */
public record SwarmTranscript(List<RecordedCommand> exchanges, List<Difference> differences) {

    private static final Pattern EXCHANGE = Pattern.compile("(?ms)^\\$ (.*?)\n(.*?)^\\[exit (\\d+)]");

    /** One paragraph of {@code differences.txt}; that file documents the format. */
    public record Difference(List<String> manualExcerpts, List<String> commands, Pattern recorded, String replacement) {

        private static Difference parse(String paragraph) {
            String recorded = linesWithPrefix(paragraph, "- ")
                    .map(line -> line.equals("...") ? "(?:.*\n)*?" : Pattern.quote(line + "\n"))
                    .collect(Collectors.joining("", "(?m)^", ""));
            return new Difference(linesWithPrefix(paragraph, "> ").toList(), linesWithPrefix(paragraph, "$ ").toList(),
                    Pattern.compile(recorded), RecordedCommand.joinLines(linesWithPrefix(paragraph, "+ ")));
        }

        private static Stream<String> linesWithPrefix(String paragraph, String prefix) {
            return paragraph.lines().filter(line -> line.startsWith(prefix))
                    .map(line -> line.substring(prefix.length()));
        }
    }

    public static SwarmTranscript load() {
        String recorded = GoldenText.read("swarm/transcript.txt")
                .replaceAll("\\bh([1-3])\\b", "m$1")
                .replaceAll("\\bh([45])\\b", "w$1");
        return new SwarmTranscript(
                EXCHANGE.matcher(recorded).results()
                        .map(match -> new RecordedCommand(match.group(1), match.group(2),
                                Integer.parseInt(match.group(3))))
                        .toList(),
                Stream.of(GoldenText.read("swarm/differences.txt").split("\n\n")).map(Difference::parse).toList());
    }

    /** Returns the {@linkplain RecordedCommand#masked masked} output that Mure must produce for a recorded command. */
    public String expected(RecordedCommand recorded) {
        String text = recorded.masked();
        for (Difference difference : differences) {
            if (difference.commands.contains(recorded.command())) {
                text = difference.recorded.matcher(text).replaceFirst(Matcher.quoteReplacement(difference.replacement));
            }
        }
        return text;
    }
}

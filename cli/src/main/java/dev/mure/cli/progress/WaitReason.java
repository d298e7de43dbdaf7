package dev.mure.cli.progress;

import dev.mure.node.template.GoDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A manager's message about what a rollout is waiting for. It may contain a countdown:
 * {@code delay: 8s left until the next slot}, {@code canary: promoted in 25s}.
 *
 * @param tokens the message, split at spaces
 */
record WaitReason(List<String> words) {
    private static final String PUNCTUATION = ",.;:)";

    WaitReason {
        words = List.copyOf(words);
    }

    static WaitReason of(String line) {
        List<String> words = new ArrayList<>();
        int from = 0;
        String text = line.replace('\n', ' ');
        for (int blank = text.indexOf(' '); blank >= 0; blank = text.indexOf(' ', from)) {
            words.add(text.substring(from, blank));
            from = blank + 1;
        }
        words.add(text.substring(from));
        return new WaitReason(words);
    }

    /** Returns the message without its countdown, which identifies the reason while only time passes. */
    String subject() {
        return with(null);
    }

    /** Returns the message with its countdown reduced by the elapsed time. */
    String after(Duration elapsed) {
        return with(elapsed);
    }

    private String with(@Nullable Duration elapsed) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < words.size(); i++) {
            text.append(i == 0 ? "" : " ").append(countsDown(i) ? left(words.get(i), elapsed) : words.get(i));
        }
        return text.toString();
    }

    /** True if the token is a duration that precedes {@code left} or follows {@code in}. */
    private boolean countsDown(int position) {
        boolean before = position + 1 < words.size() && bare(words.get(position + 1)).equals("left");
        boolean after = position > 0 && words.get(position - 1).equals("in");
        return (before || after) && isDuration(bare(words.get(position)));
    }

    private static String left(String word, @Nullable Duration elapsed) {
        String time = bare(word);
        String rest = word.substring(time.length());
        if (elapsed == null) {
            return rest;
        }
        long seconds = GoDuration.parse(time).minus(elapsed).plusMillis(999).toSeconds();
        return GoDuration.print(Duration.ofSeconds(Math.max(1, seconds))) + rest;
    }

    private static String bare(String word) {
        int end = word.length();
        while (end > 0 && PUNCTUATION.indexOf(word.charAt(end - 1)) >= 0) {
            end--;
        }
        return word.substring(0, end);
    }

    private static boolean isDuration(String word) {
        try {
            return !GoDuration.parse(word).isNegative();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}

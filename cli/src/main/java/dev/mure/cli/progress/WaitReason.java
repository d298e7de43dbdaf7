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
public record WaitReason(List<String> tokens) {
    private static final String PUNCTUATION = ",.;:)";

    public WaitReason {
        tokens = List.copyOf(tokens);
    }

    static WaitReason of(String line) {
        List<String> tokens = new ArrayList<>();
        int from = 0;
        String text = line.replace('\n', ' ');
        for (int space = text.indexOf(' '); space >= 0; space = text.indexOf(' ', from)) {
            tokens.add(text.substring(from, space));
            from = space + 1;
        }
        tokens.add(text.substring(from));
        return new WaitReason(tokens);
    }

    /** True if the list contains the reason, ignoring countdowns and ages. */
    public static boolean isAmong(String reason, List<String> reasons) {
        for (String other : reasons) {
            if (of(other).withoutCountdown().equals(of(reason).withoutCountdown())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the message without its countdown or age, which identifies the reason while only time passes. */
    String withoutCountdown() {
        return format(null);
    }

    /** Returns the message with its countdown reduced by the elapsed time. */
    String after(Duration elapsed) {
        return format(elapsed);
    }

    private String format(@Nullable Duration elapsed) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < tokens.size(); i++) {
            boolean changes = isCountdown(i) || (elapsed == null && isAge(i));
            text.append(i == 0 ? "" : " ").append(changes ? formatCountdown(tokens.get(i), elapsed) : tokens.get(i));
        }
        return text.toString();
    }

    /** True if the token is a duration that precedes {@code left} or follows {@code in}. */
    private boolean isCountdown(int position) {
        boolean precedesLeft =
                position + 1 < tokens.size() && stripPunctuation(tokens.get(position + 1)).equals("left");
        boolean followsIn = position > 0 && tokens.get(position - 1).equals("in");
        return (precedesLeft || followsIn) && isDuration(stripPunctuation(tokens.get(position)));
    }

    /** True if the token is a duration that follows {@code for}. */
    private boolean isAge(int position) {
        return position > 0 && tokens.get(position - 1).equals("for")
                && isDuration(stripPunctuation(tokens.get(position)));
    }

    private static String formatCountdown(String token, @Nullable Duration elapsed) {
        String time = stripPunctuation(token);
        String punctuation = token.substring(time.length());
        if (elapsed == null) {
            return punctuation;
        }
        long seconds = GoDuration.parse(time).minus(elapsed).plusMillis(999).toSeconds();
        return GoDuration.format(Duration.ofSeconds(Math.max(1, seconds))) + punctuation;
    }

    private static String stripPunctuation(String token) {
        int end = token.length();
        while (end > 0 && PUNCTUATION.indexOf(token.charAt(end - 1)) >= 0) {
            end--;
        }
        return token.substring(0, end);
    }

    private static boolean isDuration(String token) {
        try {
            return !GoDuration.parse(token).isNegative();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}

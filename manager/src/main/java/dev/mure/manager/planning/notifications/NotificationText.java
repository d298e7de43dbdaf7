package dev.mure.manager.planning.notifications;

import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Bounds and cleans the text of notifications, most of which comes from users and their programs. */
public final class NotificationText {
    private static final int MAX_LINE = 400;
    private static final int MAX_DETAILS = 12;
    private static final int MAX_NAMES = 6;
    private static final int MAX_OUTPUT_LINES = 10;
    private static final Pattern TERMINAL_ESCAPE = Pattern.compile("\\e\\[[0-?]*[ -/]*[@-~]");
    /** Includes the characters that reverse the direction of text. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

    private NotificationText() {}

    /** Returns, for example, {@code node w1}. */
    public static String subject(Explanation content) {
        return content.getSubject() == Subject.CLUSTER
                ? content.getName()
                : content.getSubject().name().toLowerCase(Locale.ROOT) + ' ' + content.getName();
    }

    /** Returns the line for a problem in a message about several. */
    static String headline(Explanation content) {
        return subject(content) + ": " + content.getSummary();
    }

    static String list(List<String> names) {
        return names.size() <= MAX_NAMES
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, MAX_NAMES)) + " and " + (names.size() - MAX_NAMES) + " more";
    }

    /** Returns the part of an explanation that a notification stores, with each text as one short line. */
    static Explanation bounded(Explanation content) {
        Explanation.Builder bounded = Explanation.newBuilder().setSubject(content.getSubject()).setId(content.getId())
                .setName(line(content.getName())).setCause(content.getCause()).setUrgency(content.getUrgency())
                .setSummary(line(content.getSummary())).setStep(line(content.getStep()));
        // A shortened command might do something else.
        if (line(content.getCommand()).equals(content.getCommand())) {
            bounded.setCommand(content.getCommand());
        } else {
            bounded.setCommand("mure explain");
        }
        content.getDetailsList().stream().limit(MAX_DETAILS).forEach(detail -> bounded.addDetails(line(detail)));
        if (content.getDetailsCount() > MAX_DETAILS) {
            bounded.addDetails("and " + (content.getDetailsCount() - MAX_DETAILS) + " more");
        }
        content.getLastOutputList().stream().skip(Math.max(0, content.getLastOutputCount() - MAX_OUTPUT_LINES))
                .forEach(output -> bounded.addLastOutput(line(output)));
        return bounded.build();
    }

    private static String line(String text) {
        return shorten(UNPRINTABLE.matcher(TERMINAL_ESCAPE.matcher(text).replaceAll("")).replaceAll(" "), MAX_LINE);
    }

    /** Cuts a text to a number of code points. */
    public static String shorten(String text, int max) {
        return text.codePointCount(0, text.length()) <= max
                ? text
                : text.substring(0, text.offsetByCodePoints(0, max - 1)) + '…';
    }
}

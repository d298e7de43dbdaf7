package dev.mure.manager.notifications;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.manager.planning.notifications.NotificationText;
import dev.mure.v1.Explanation;
import dev.mure.v1.Notification;
import dev.mure.v1.Receiver;
import dev.mure.v1.Urgency;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * A notification in the format of its receiver.
 *
 * @param body empty for a GET request
 */
record WebhookRequest(Map<String, String> headers, String body) {
    static final WebhookRequest HEARTBEAT = new WebhookRequest(Map.of(), "");

    /** Discord's limit, which is below Slack's and Mattermost's. */
    private static final int MAX_CHAT_CHARS = 2000;
    /** ntfy turns a body of 4,096 bytes or more into an attachment. */
    private static final int MAX_NTFY_BYTES = 4000;
    private static final int MAX_TITLE = 100;
    private static final int MIN_LINE = 10;
    private static final String ZERO_WIDTH_SPACE = "\u200B";
    /** The start of a mention or of a channel link. An image's digest must survive being copied. */
    private static final Pattern MENTION = Pattern.compile("@(?!sha256:)|<(?=[!#])");
    /** Other ampersands stay bare: Mattermost shows entities in code literally, which would break a shell command. */
    private static final Pattern ENTITY_START = Pattern.compile("&(?=#?\\w+;)");

    /** @param dropped the number of earlier notifications that the receiver has missed */
    static WebhookRequest of(Receiver receiver, Notification notification, String cluster, long dropped) {
        Notification message = receiver.getIncludeOutput()
                ? notification
                : notification.toBuilder().setContent(notification.getContentWithoutOutput()).build();
        return switch (receiver.getFormat()) {
            case SLACK -> slack(message, cluster, dropped);
            case NTFY -> ntfy(message, cluster, dropped);
            case JSON, HEARTBEAT, UNRECOGNIZED -> json(message, cluster, dropped);
        };
    }

    private static WebhookRequest json(Notification message, String cluster, long dropped) {
        Explanation content = message.getContent();
        JsonObject json = new JsonObject();
        json.addProperty("id", message.getId());
        json.addProperty("kind", message.getKind().name().toLowerCase(Locale.ROOT));
        json.addProperty("time", time(message));
        json.addProperty("cluster", cluster);
        json.addProperty("subject", content.getSubject().name().toLowerCase(Locale.ROOT));
        json.addProperty("name", content.getName());
        json.addProperty("cause", content.getCause());
        json.addProperty("urgency", content.getUrgency().name().replace("URGENCY_", "").toLowerCase(Locale.ROOT));
        json.addProperty("summary", content.getSummary());
        json.add("details", array(content.getDetailsList()));
        json.add("output", array(content.getLastOutputList()));
        json.addProperty("step", content.getStep());
        json.addProperty("command", content.getCommand());
        json.addProperty("dropped", dropped);
        return ofJson(message, json);
    }

    private static JsonArray array(List<String> lines) {
        JsonArray array = new JsonArray();
        lines.forEach(array::add);
        return array;
    }

    private static WebhookRequest ofJson(Notification message, JsonObject json) {
        return new WebhookRequest(Map.of("Content-Type", "application/json", "Idempotency-Key", message.getId()),
                json.toString());
    }

    /** All text that users influence is inside code, where Markdown and its links have no effect. */
    private static WebhookRequest slack(Notification message, String cluster, long dropped) {
        String subject = escape(NotificationText.shorten(NotificationText.subject(message.getContent()), MAX_TITLE));
        String heading = heading(message) + ": `" + subject + "`\n";
        JsonObject json = new JsonObject();
        json.addProperty("text", fit(message, cluster, dropped, text -> heading + "```\n" + escape(text) + "\n```",
                text -> text.length() <= MAX_CHAT_CHARS));
        json.addProperty("unfurl_links", false);
        json.addProperty("unfurl_media", false);
        return ofJson(message, json);
    }

    /** Slack needs the entities. Discord also finds mentions in code, and nothing escapes a backtick there. */
    private static String escape(String text) {
        String inert = MENTION.matcher(text).replaceAll("$0" + ZERO_WIDTH_SPACE).replace('`', 'ˋ');
        return ENTITY_START.matcher(inert).replaceAll("&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    private static WebhookRequest ntfy(Notification message, String cluster, long dropped) {
        String title = heading(message) + ": "
                + NotificationText.shorten(NotificationText.subject(message.getContent()), MAX_TITLE);
        boolean broken = message.getKind() == Notification.Kind.PROBLEM
                && message.getContent().getUrgency() == Urgency.URGENCY_BROKEN;
        return new WebhookRequest(Map.of("Content-Type", "text/plain; charset=utf-8",
                // RFC 2047, because a header is ASCII.
                "X-Title", "=?UTF-8?B?" + Base64.getEncoder().encodeToString(title.getBytes(UTF_8)) + "?=",
                "X-Priority", broken ? "high" : "default",
                // Clients replace a notification that has the same sequence id, and so show a repeated one once.
                "X-Sequence-ID", message.getId()),
                fit(message, cluster, dropped, UnaryOperator.identity(),
                        text -> text.getBytes(UTF_8).length <= MAX_NTFY_BYTES));
    }

    private static String heading(Notification message) {
        return switch (message.getKind()) {
            case PROBLEM, UNRECOGNIZED -> "Problem";
            case RESOLVED -> "Resolved";
            case ROLLBACK -> "Rollback";
            case TEST -> "Test";
        };
    }

    /** Omits the oldest output, then the last details, and then shortens the rest, until the encoded text fits. */
    private static String fit(Notification message, String cluster, long dropped, UnaryOperator<String> encode,
            Predicate<String> fits) {
        Explanation.Builder content = message.getContent().toBuilder();
        List<String> details = new ArrayList<>(content.getDetailsList());
        List<String> output = new ArrayList<>(content.getLastOutputList());
        while (true) {
            List<String> lines = new ArrayList<>();
            lines.add((message.getKind() == Notification.Kind.RESOLVED ? "was: " : "") + content.getSummary());
            lines.addAll(details);
            output.forEach(line -> lines.add("| " + line));
            if (!content.getStep().isEmpty()) {
                lines.add("next step: " + content.getStep());
            }
            if (!content.getCommand().isEmpty()) {
                lines.add("  " + content.getCommand());
            }
            if (dropped > 0) {
                lines.add("earlier messages that were dropped: " + dropped + "; 'mure explain' lists current problems");
            }
            lines.add(content.getCause() + ", " + time(message) + ", cluster " + cluster + ", id " + message.getId());
            String text = encode.apply(String.join("\n", lines));
            int half = Math.max(content.getSummary().length(), content.getStep().length()) / 2;
            if (fits.test(text)) {
                return text;
            } else if (!output.isEmpty()) {
                output.removeFirst();
            } else if (!details.isEmpty()) {
                details.removeLast();
            } else if (half >= MIN_LINE) {
                content.setSummary(NotificationText.shorten(content.getSummary(), half / 2))
                        .setStep(NotificationText.shorten(content.getStep(), half / 2));
            } else if (!content.getCommand().isEmpty()) {
                content.clearCommand();
            } else {
                return text;
            }
        }
    }

    private static String time(Notification message) {
        return Instant.ofEpochSecond(message.getAt().getSeconds()).toString();
    }
}

package dev.mure.cli.command.ui;

import dev.mure.cli.connect.Code;
import dev.mure.cli.connect.ControlException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Serves the static files of the web UI, which are resources next to this class. */
final class StaticFiles {
    private static final Pattern FILE = Pattern.compile("(?:/[a-z-]+)+\\.(html|js|css|svg)");
    private static final Map<String, String> CONTENT_TYPES =
            Map.of("html", "text/html", "js", "text/javascript", "css", "text/css", "svg", "image/svg+xml");

    private StaticFiles() {}

    static void send(String path, UiExchange exchange) throws IOException {
        Matcher file = FILE.matcher(path.equals("/") ? "/index.html" : path);
        try (InputStream in = file.matches() ? StaticFiles.class.getResourceAsStream(resource(file.group())) : null) {
            if (in == null) {
                throw new ControlException(Code.NOT_FOUND, "there is no such page");
            }
            exchange.respond(200, CONTENT_TYPES.get(file.group(1)) + "; charset=utf-8", in.readAllBytes());
        }
    }

    private static String resource(String path) {
        return path.equals("/preact.js") ? "htm/standalone.module.js" : "pages" + path;
    }
}

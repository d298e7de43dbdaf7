package dev.mure.it.browser;

import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ScreenshotAnimations;
import dev.mure.lab.ClusterHarness;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Drives the host's Chromium, headless, with one tab of 1440 by 900 pixels. Not thread-safe. */
public final class Browser implements AutoCloseable {

    public static final int DESKTOP_WIDTH = 1440;
    public static final int PHONE_WIDTH = 390;

    private static final int HEIGHT = 900;
    private static final String AUDIT_SCRIPT = """
            async () => (await axe.run()).violations.flatMap((it) => it.nodes.map((node) => `${it.id}: ${node.html} ${node.failureSummary}`))
            """;

    private final Playwright playwright;
    private final Page page;
    private final List<String> errors = new ArrayList<>();

    private Browser(Playwright playwright, Page page) {
        this.playwright = playwright;
        this.page = page;
        page.setDefaultTimeout((double) ClusterHarness.CONVERGENCE_TIMEOUT.toMillis());
        page.onPageError(errors::add);
        page.onConsoleMessage(message -> {
            // Ignore failed requests: the web UI reports those itself.
            if (message.type().equals("error") && !message.text().startsWith("Failed to load resource")) {
                errors.add(message.text());
            }
        });
    }

    /** Returns true if Chromium and Node.js, which drives it, are installed. */
    public static boolean isInstalled() {
        return findOnPath("chromium").isPresent() && findOnPath("node").isPresent();
    }

    public static Browser start() {
        Playwright playwright = Playwright.create(new Playwright.CreateOptions().setEnv(Map.of(
                "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1",
                "PLAYWRIGHT_NODEJS_PATH", findOnPath("node").orElseThrow().toString())));
        try {
            Page page = playwright.chromium()
                    .launch(new BrowserType.LaunchOptions().setExecutablePath(findOnPath("chromium").orElseThrow())
                            .setArgs(List.of("--disable-gpu", "--disable-quic", "--disable-lcd-text",
                                    "--font-render-hinting=none")))
                    .newPage();
            Browser browser = new Browser(playwright, page);
            browser.emulate(DESKTOP_WIDTH, false);
            return browser;
        } catch (RuntimeException e) {
            playwright.close();
            throw e;
        }
    }

    private static Optional<Path> findOnPath(String program) {
        return Stream.of(Objects.requireNonNullElse(System.getenv("PATH"), "").split(":"))
                .map(directory -> Path.of(directory, program)).filter(Files::isExecutable).findFirst();
    }

    /** Loads the page from scratch, even if only the URL fragment differs. */
    public void open(String address) {
        page.navigate("about:blank");
        page.navigate(address);
    }

    /** Waits until an element that matches the selector is visible. */
    public void await(String selector) {
        page.locator(selector).first().waitFor();
    }

    /** Evaluates a JavaScript expression or function in the page and returns its result, awaiting a promise. */
    public @Nullable Object evaluate(String script) {
        return page.evaluate(script);
    }

    /** Returns the Playwright page, for anything that this class does not cover. */
    public Page page() {
        return page;
    }

    public void emulate(int width, boolean dark) {
        page.setViewportSize(width, HEIGHT);
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(dark ? ColorScheme.DARK : ColorScheme.LIGHT));
    }

    /** Returns the accessibility violations that axe-core finds in the current page. */
    public List<String> accessibilityViolations() {
        if (Objects.equals(page.evaluate("'axe' in window"), false)) {
            try (InputStream script = Objects.requireNonNull(Browser.class.getResourceAsStream("/axe.min.js"))) {
                page.evaluate(new String(script.readAllBytes(), StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        List<?> found = (List<?>) Objects.requireNonNull(page.evaluate(AUDIT_SCRIPT));
        return found.stream().map(String::valueOf).toList();
    }

    public void screenshot(Path file) {
        page.screenshot(new Page.ScreenshotOptions().setPath(file).setAnimations(ScreenshotAnimations.DISABLED));
    }

    /** Returns and clears the script errors and content security policy violations recorded since the last call. */
    public List<String> drainErrors() {
        List<String> drained = List.copyOf(errors);
        errors.clear();
        return drained;
    }

    @Override
    public void close() {
        playwright.close();
    }
}

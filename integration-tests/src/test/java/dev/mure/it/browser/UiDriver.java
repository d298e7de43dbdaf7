package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import dev.mure.lab.ClusterHarness;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.assertj.core.api.Assertions;

/**
 * User actions and assertions on the web UI. Each action waits until it is possible, and each assertion until it holds.
 */
final class UiDriver {

    /** With {@code -Dmure.pictures=../docs/pictures}, the tests regenerate the manual's screenshots. */
    private static final Path SCREENSHOTS = Path.of(System.getProperty("mure.pictures", "target/pictures"));

    /** Returns the ordinary words that are split across lines. Names and hashes may be wider than their column. */
    private static final String BROKEN_WORDS_SCRIPT = """
            () => {
              const broken = [];
              const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
              while (texts.nextNode()) {
                for (const word of texts.currentNode.data.matchAll(/(?<!\\S)[a-z]{2,14}(?![^\\s,.:;])/gi)) {
                  const range = new Range();
                  range.setStart(texts.currentNode, word.index);
                  range.setEnd(texts.currentNode, word.index + word[0].length);
                  if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) broken.push(word[0]);
                }
              }
              return broken;
            }
            """;

    private final Browser browser;
    private final Page page;

    UiDriver(Browser browser) {
        this.browser = browser;
        this.page = browser.page();
        PlaywrightAssertions.setDefaultAssertionTimeout((double) ClusterHarness.CONVERGENCE_TIMEOUT.toMillis());
    }

    Locator locator(String selector) {
        return page.locator(selector);
    }

    /** Locates the row of a service or node in the overview. */
    Locator row(String group, String name) {
        return locator(
                "section[aria-label='%s'] :is([data-service='%s'], [data-node='%s'])".formatted(group, name, name));
    }

    Locator panel(String title) {
        return locator("section[aria-label='" + title + "']");
    }

    void navigate(String fragment) {
        page.evaluate("(place) => { location.hash = place; }", fragment);
    }

    void assertHeading(String pattern) {
        assertThat(locator("h1")).hasText(Pattern.compile("^" + pattern + "$"));
    }

    void assertShows(Locator element, String... texts) {
        for (String text : texts) {
            assertThat(element).containsText(text);
        }
    }

    void click(Locator within, String button) {
        within.getByRole(AriaRole.BUTTON, new Locator.GetByRoleOptions().setName(button).setExact(true)).click();
    }

    /** Waits until the dialog shows the command line, clicks the button, and waits for the dialog to close. */
    void confirm(String commandLine, String button) {
        assertThat(locator("dialog .foot code")).hasText(commandLine);
        click(locator("dialog"), button);
        assertThat(locator("dialog")).hasCount(0);
    }

    void press(String... keys) {
        for (String key : keys) {
            page.keyboard().press(key);
        }
    }

    void screenshot(String name) {
        page.mouse().move(0, 0);
        Path file = SCREENSHOTS.resolve("ui-" + name + ".png");
        browser.screenshot(file);
        ScreenshotCompressor.compress(file);
    }

    /**
     * Asserts that axe-core finds no violation, that no word is split and that nothing is wider than the screen, on desktop and phone, in
     * light and dark mode.
     */
    void assertAccessible(String name) {
        for (int width : List.of(Browser.PHONE_WIDTH, Browser.DESKTOP_WIDTH)) {
            for (boolean dark : List.of(true, false)) {
                browser.emulate(width, dark);
                String variant = name + "-" + width + (dark ? "-dark" : "");
                browser.screenshot(Path.of("target", "seen", variant + ".png"));
                Assertions.assertThat(browser.accessibilityViolations()).as(variant).isEmpty();
                Assertions.assertThat(browser.evaluate("document.documentElement.scrollWidth")).as(variant)
                        .isEqualTo(width);
                Assertions.assertThat(browser.evaluate(BROKEN_WORDS_SCRIPT)).as(variant).isEqualTo(List.of());
            }
        }
    }
}

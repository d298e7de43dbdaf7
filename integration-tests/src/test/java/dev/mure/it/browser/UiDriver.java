package dev.mure.it.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import dev.mure.lab.LocalCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.assertj.core.api.Assertions;

/**
 * User actions and assertions on the web UI. Each action waits until it is possible, and each assertion until it holds.
 */
final class UiDriver {

    /** With {@code -Dmure.pictures=../docs/pictures}, the tests regenerate the manual's screenshots. */
    private static final Path PICTURES = Path.of(System.getProperty("mure.pictures", "target/pictures"));

    private final Browser browser;
    private final Page page;

    UiDriver(Browser browser) {
        this.browser = browser;
        this.page = browser.page();
        PlaywrightAssertions.setDefaultAssertionTimeout((double) LocalCluster.SETTLE_LIMIT.toMillis());
    }

    Locator at(String selector) {
        return page.locator(selector);
    }

    /** Locates the row of a service or node in the overview. */
    Locator row(String group, String name) {
        return at("section[aria-label='%s'] :is([data-service='%s'], [data-node='%s'])".formatted(group, name, name));
    }

    Locator panel(String title) {
        return at("section[aria-label='" + title + "']");
    }

    void goesTo(String place) {
        page.evaluate("(place) => { location.hash = place; }", place);
    }

    void seesHeading(String pattern) {
        assertThat(at("h1")).hasText(Pattern.compile("^" + pattern + "$"));
    }

    void sees(Locator where, String... texts) {
        for (String text : texts) {
            assertThat(where).containsText(text);
        }
    }

    void presses(Locator within, String button) {
        within.getByRole(AriaRole.BUTTON, new Locator.GetByRoleOptions().setName(button).setExact(true)).click();
    }

    /** Waits until the dialog shows the command line, clicks the button, and waits for the dialog to close. */
    void confirms(String commandLine, String button) {
        assertThat(at("dialog .foot code")).hasText(commandLine);
        presses(at("dialog"), button);
        assertThat(at("dialog")).hasCount(0);
    }

    void types(String... keys) {
        for (String key : keys) {
            page.keyboard().press(key);
        }
    }

    void photographs(String name) {
        page.mouse().move(0, 0);
        Path file = PICTURES.resolve("ui-" + name + ".png");
        browser.photograph(file);
        ScreenshotCompressor.shrink(file);
    }

    /**
     * Asserts that axe-core finds no violation and that nothing is wider than the screen, on desktop and phone, in
     * light and dark mode.
     */
    void findsItAccessible(String name) {
        for (int width : List.of(Browser.PHONE, Browser.DESKTOP)) {
            for (boolean dark : List.of(true, false)) {
                browser.show(width, dark);
                String what = name + "-" + width + (dark ? "-dark" : "");
                browser.photograph(Path.of("target", "seen", what + ".png"));
                Assertions.assertThat(browser.violations()).as(what).isEmpty();
                Assertions.assertThat(browser.evaluate("document.documentElement.scrollWidth")).as(what)
                        .isEqualTo(width);
            }
        }
    }
}

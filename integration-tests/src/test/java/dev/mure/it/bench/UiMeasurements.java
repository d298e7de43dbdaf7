package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.browser.Browser;
import dev.mure.it.browser.RunningUi;
import dev.mure.it.cluster.CpuTime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.ReplicatedMode;
import java.time.Duration;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * Measures how quickly the overview of {@code mure ui} shows a cluster and a change to it, and how much CPU one open
 * page costs the manager that serves it.
 */
final class UiMeasurements {

    private static final int PAGE_LOADS = 5;
    private static final Duration PAGE_LOAD_INTERVAL = Duration.ofSeconds(2);
    private static final int CHANGES = 16;
    private static final Duration CHANGE_INTERVAL = Duration.ofMillis(1_300);

    private final ClusterHarness cluster;
    private final ManagerNode manager;
    private final String service;
    private final int replicas;

    /**
     * @param service the service to scale up and down by one; it ends with its original replica count
     */
    UiMeasurements(ClusterHarness cluster, String service) {
        this.cluster = cluster;
        this.manager = cluster.follower();
        this.service = service;
        this.replicas = cluster.control().service(service).getDesiredTasks();
    }

    void measure(JsonObject json) throws InterruptedException {
        try (Browser browser = Browser.start(); RunningUi ui = RunningUi.start(cluster.cli(manager.host()))) {
            json.addProperty("page_closed_manager_cores", Measurements.rounded(measureCoresWhileScaling(_ -> {})));
            Measurements pageLoads = new Measurements();
            for (int i = 0; i < PAGE_LOADS; i++) {
                browser.open(ui.address());
                pageLoads.add(pollForSelector(browser, "[data-service]"));
                // The page made all nodes collect task usage, which competes for CPU with the next page load.
                Thread.sleep(PAGE_LOAD_INTERVAL);
            }
            pageLoads.describe(json, "page_first_rows_");
            Measurements changes = new Measurements();
            json.addProperty("page_open_manager_cores", Measurements.rounded(measureCoresWhileScaling(desired -> {
                long startNanos = System.nanoTime();
                Duration _ =
                        pollForSelector(browser, "[data-service='" + service + "'][data-count$='/" + desired + "']");
                changes.add(Duration.ofNanos(System.nanoTime() - startNanos));
            })));
            changes.describe(json, "page_change_");
        }
    }

    private double measureCoresWhileScaling(IntConsumer onScaled) throws InterruptedException {
        CpuTime cpu = new CpuTime(manager.process().pid());
        for (int i = 1; i <= CHANGES; i++) {
            int desired = replicas + i % 2;
            long startNanos = System.nanoTime();
            cluster.control().update(service,
                    spec -> spec.toBuilder().setReplicated(ReplicatedMode.newBuilder().setReplicas(desired)).build());
            onScaled.accept(desired);
            Thread.sleep(CHANGE_INTERVAL.minusNanos(System.nanoTime() - startNanos));
        }
        return cpu.cores();
    }

    /**
     * Waits for the selector to match, and returns the time since navigation started. Polls inside the page, because
     * Playwright's own wait checks only twice a second.
     */
    private static Duration pollForSelector(Browser browser, String selector) {
        Object millis = browser.evaluate("""
                new Promise((found, missed) => {
                    const look = () => document.querySelector("%s") ? found(performance.now()) : setTimeout(look, 10);
                    setTimeout(() => missed(new Error("not shown within a minute")), 60000);
                    look();
                })""".formatted(selector));
        return Duration.ofMillis(((Number) Objects.requireNonNull(millis)).longValue());
    }
}

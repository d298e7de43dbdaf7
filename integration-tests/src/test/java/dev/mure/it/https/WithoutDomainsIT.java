package dev.mure.it.https;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.Jcmd;
import java.io.IOException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a cluster without domains does not load the code that serves them. */
@Tag("long")
@Tag("domains")
@Order(SharedCluster.POOLED_ORDER)
class WithoutDomainsIT {

    private static final Pattern CLASS_NAME = Pattern.compile("\\w+(\\.\\w+)+");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @Test
    void agentDoesNotLoadTheHttpProxy() throws Exception {
        assertThat(loadedClasses(SHARED.get().agents().getFirst().pid()))
                .contains("dev.mure.agent.traffic.IngressProxy")
                .filteredOn(name -> name.startsWith("dev.mure.agent.traffic.http."))
                .isEmpty();
    }

    @Test
    void leaderDoesNotLoadTheAcmeLibrary() throws Exception {
        assertThat(loadedClasses(SHARED.get().awaitLeader().process().pid()))
                .contains("dev.mure.manager.LeaderTasks")
                .filteredOn(name -> name.startsWith("org.shredzone."))
                .isEmpty();
    }

    private static List<String> loadedClasses(long pid) throws IOException, InterruptedException {
        return CLASS_NAME.matcher(Jcmd.run(pid, "VM.classes")).results().map(MatchResult::group).toList();
    }
}

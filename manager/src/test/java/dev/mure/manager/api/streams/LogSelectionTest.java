package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Placement;
import dev.mure.v1.ReadLogsRequest;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LogSelectionTest {

    private final Scenario web = Scenario.nodes(1);

    private LogSelection revision(long number) {
        return new LogSelection(ReadLogsRequest.newBuilder().setRevision(number).build(),
                _ -> List.of(web.service().getId()), Optional.empty());
    }

    @Test
    void aRevisionThatHasReplacedNoTaskSaysWhereTheirOutputIs() {
        web.create("v1", 2).settleFor(10_000)
                .update(task -> task.setPlacement(Placement.newBuilder().addConstraints("node.hostname!=other")))
                .settleFor(10_000);

        assertThat(revision(2).tasks(web.state())).isEmpty();
        assertThat(revision(2).keptTasks(web.state()))
                .containsExactly("revision 2 has kept tasks of revision 1: their output is under that number");
        assertThat(revision(1).tasks(web.state())).hasSize(2);
        assertThat(revision(1).keptTasks(web.state())).isEmpty();
        assertThat(revision(0).keptTasks(web.state())).isEmpty();
    }

    @Test
    void tasksThatAwaitTheirReplacementAreNotKept() {
        web.create("v1", 2).settleFor(10_000).update("v2");

        assertThat(revision(2).keptTasks(web.state())).isEmpty();
    }
}

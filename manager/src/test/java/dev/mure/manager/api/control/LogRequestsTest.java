package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.ReadLogsRequest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRequestsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            target: 'web' run: 1                                                     | service web has no schedule
            target: 'web.1' run: 1                                                   | run: conflicts with a task
            stack: 'shop' run: 0                                                     | run: conflicts with stack
            target: 'web' run: 1 revision: 1                                         | run: conflicts with revision
            target: 'web' context {task_id: 't'}                                     | the position of one of its lines
            target: 'web' context {task_id: 't' position {number: 1}} range {tail: 0} | context: conflicts with range
            target: 'web' context {task_id: 't' position {number: 1} before: 1001}   | more than 1000 lines
            target: 'web' context {task_id: 't' position {number: 1} after: 4294967295} | more than 1000 lines
            """)
    void rejectsASelectionThatCannotHold(String text, String message) throws Exception {
        Scenario web = Scenario.nodes(1).create("v1", 1).settle();
        ReadLogsRequest request = TextFormat.parse(text, ReadLogsRequest.class);

        assertThatThrownBy(() -> LogRequests.select(web.state(), request)).isInstanceOf(RejectedException.class)
                .hasMessageContaining(message);
    }
}

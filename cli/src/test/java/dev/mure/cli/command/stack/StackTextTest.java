package dev.mure.cli.command.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.RemovedSlots;
import dev.mure.v1.StackChange;
import org.junit.jupiter.api.Test;

class StackTextTest {

    @Test
    void thePlanOfAScaleDownNamesTheSlots() {
        StackChange change = StackChange.newBuilder().setKind("service").setName("quorum_etcd")
                .setEffect(StackChange.Effect.CHANGED).addDifferences("replicas: 5 -> 3")
                .setRemovedSlots(RemovedSlots.newBuilder().addNumbers(5).addNumbers(4).setCount(2).setAtOnce(1))
                .build();

        assertThat(StackText.describePlan(change)).map(String::strip).containsExactly("changed    service  quorum_etcd",
                "replicas: 5 -> 3", "removes: slots 5, 4 (1 at a time)");
    }
}

package dev.mure.manager.doors.control.service;

import com.google.protobuf.util.Durations;
import dev.mure.spec.ExampleTask;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig.Order;
import java.util.ArrayList;
import java.util.List;

/** What a spec means that its author may not expect. */
final class SpecWarnings {

    private SpecWarnings() {}

    /** One line each. */
    static List<String> of(ServiceSpec spec) {
        List<String> warnings = new ArrayList<>(ExampleTask.of(spec).leftAsWritten());
        Order order = spec.getUpdate().getOrder();
        if (Durations.isPositive(spec.getEndpoint().getDrainPeriod()) && order != Order.START_FIRST
                && order != Order.AUTO) {
            warnings.add("drain-period: during an update nobody serves new clients in place of a task that drains:"
                    + " use --update-order start-first, or auto");
        }
        return warnings;
    }
}

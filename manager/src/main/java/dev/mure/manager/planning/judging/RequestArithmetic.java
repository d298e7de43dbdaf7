package dev.mure.manager.planning.judging;

import dev.mure.v1.RequestCounts;
import java.util.function.LongBinaryOperator;

/** Adds and subtracts request counts. */
public final class RequestArithmetic {

    private RequestArithmetic() {}

    public static RequestCounts sum(RequestCounts first, RequestCounts second) {
        return combine(first, second, Long::sum);
    }

    /** Returns the increase between two readings of the same counters. */
    static RequestCounts increase(RequestCounts earlier, RequestCounts later) {
        return combine(earlier, later, (from, to) -> Math.max(0, to - from));
    }

    private static RequestCounts combine(RequestCounts first, RequestCounts second, LongBinaryOperator operator) {
        RequestCounts.Builder result = RequestCounts.newBuilder()
                .setRequests(operator.applyAsLong(first.getRequests(), second.getRequests()))
                .setErrors(operator.applyAsLong(first.getErrors(), second.getErrors()));
        for (int i = 0; i < Math.max(first.getLatenciesCount(), second.getLatenciesCount()); i++) {
            result.addLatencies(operator.applyAsLong(bucket(first, i), bucket(second, i)));
        }
        return result.build();
    }

    private static long bucket(RequestCounts counts, int index) {
        return index < counts.getLatenciesCount() ? counts.getLatencies(index) : 0;
    }
}

package dev.mure.manager.planning.scheduler;

/**
 * A resource of which a node has too little for a task.
 *
 * @param kind the kind of a generic resource; otherwise empty
 * @param requested the task's reservation, in nano CPUs, bytes or units
 * @param available the amount that is free on the node
 */
public record ResourceShortage(Resource resource, String kind, long requested, long available) {

    /** The types of resource that tasks reserve. */
    public enum Resource {
        CPUS, MEMORY,
        /** A generic resource that the node's administrator has declared. */
        GENERIC
    }

    private static final long NANOS_PER_CPU = 1_000_000_000;
    private static final String UNITS = "KMGTP";

    public ResourceShortage(Resource resource, long requested, long available) {
        this(resource, "", requested, available);
    }

    /** Describes only the request, so that the text is equal for all nodes: {@code needs 64GiB of memory}. */
    public String describeRequest() {
        return "needs " + format(requested) + switch (resource) {
            case CPUS -> " CPUs";
            case MEMORY -> " of memory";
            case GENERIC -> ' ' + kind;
        };
    }

    /** Describes the request and the node's free amount: {@code needs 64GiB of memory, 7.5GiB left}. */
    public String describe() {
        return describeRequest() + ", " + format(Math.max(0, available)) + " left";
    }

    /** Formats an amount in the syntax that the command line accepts. */
    public String format(long amount) {
        if (resource != Resource.MEMORY) {
            return formatDecimal(amount, resource == Resource.CPUS ? NANOS_PER_CPU : 1);
        }
        long unit = 1;
        int exponent = 0;
        while (amount / unit >= 1024 && exponent < UNITS.length()) {
            unit *= 1024;
            exponent++;
        }
        return formatDecimal(amount, unit) + (exponent == 0 ? "B" : UNITS.charAt(exponent - 1) + "iB");
    }

    /** Formats with at most three decimals, rounding down so that the amount is certainly available. */
    private static String formatDecimal(long amount, long unit) {
        long whole = amount / unit;
        String thousandths = Long.toString(1_000 + amount % unit * 1_000 / unit).substring(1).replaceAll("0+$", "");
        return whole + (thousandths.isEmpty() ? "" : "." + thousandths);
    }
}

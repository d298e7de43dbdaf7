package dev.mure.manager.planning.scheduler;

/**
 * What a node has too little of for a task.
 *
 * @param kind of what nodes declare; else empty
 * @param wanted what the task reserves; billionths of a CPU, bytes, or a number
 * @param left what the node has left of it
 */
public record ResourceShortage(Resource resource, String kind, long wanted, long left) {

    /** What tasks reserve. */
    public enum Resource {
        CPUS, MEMORY,
        /** Something that its node's administrator has declared. */
        GENERIC
    }

    private static final long NANOS = 1_000_000_000;
    private static final String UNITS = "KMGTP";

    public ResourceShortage(Resource resource, long wanted, long left) {
        this(resource, "", wanted, left);
    }

    /** The same for all nodes, whatever they have left: {@code needs 64GiB of memory}. */
    public String need() {
        return "needs " + amount(wanted) + switch (resource) {
            case CPUS -> " CPUs";
            case MEMORY -> " of memory";
            case GENERIC -> ' ' + kind;
        };
    }

    /** Of this node: {@code needs 64GiB of memory, 7.5GiB left}. */
    public String words() {
        return need() + ", " + amount(Math.max(0, left)) + " left";
    }

    /** As the command line takes it. */
    public String amount(long amount) {
        if (resource != Resource.MEMORY) {
            return plain(amount, resource == Resource.CPUS ? NANOS : 1);
        }
        long unit = 1;
        int units = 0;
        while (amount / unit >= 1024 && units < UNITS.length()) {
            unit *= 1024;
            units++;
        }
        return plain(amount, unit) + (units == 0 ? "B" : UNITS.charAt(units - 1) + "iB");
    }

    /** Rounded down: so much there is for certain. */
    private static String plain(long amount, long unit) {
        long whole = amount / unit;
        String thousandths = Long.toString(1_000 + amount % unit * 1_000 / unit).substring(1).replaceAll("0+$", "");
        return whole + (thousandths.isEmpty() ? "" : "." + thousandths);
    }
}

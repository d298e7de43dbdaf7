package dev.mure.cli.format;

import dev.mure.docker.DockerText;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import java.util.ArrayList;
import java.util.List;

/** Formats published ports for tables. */
public final class PortListText {
    private PortListText() {}

    /** Formats ports as in Docker's tables: {@code *:8080->80/tcp}, comma-separated. */
    public static String print(List<PortConfig> ports) {
        StringBuilder text = new StringBuilder();
        for (PortConfig port : ports) {
            text.append(text.isEmpty() ? "" : ",").append("*:").append(port.getPublishedPort()).append("->")
                    .append(port.getTargetPort()).append('/').append(DockerText.of(port.getProtocol()));
        }
        return text.toString();
    }

    /**
     * Formats ingress ports as in Docker's service list, merging consecutive ports: {@code *:8000-8002->80/tcp} or
     * {@code *:8000-8002->8000-8002/tcp}.
     */
    public static String printRanges(List<IngressPort> ports) {
        List<IngressPort> sorted = new ArrayList<>(ports);
        // The lambdas of Comparator.comparing are serializable, so the AOT cache cannot hold them.
        sorted.sort((left, right) -> left.getProtocol() == right.getProtocol()
                ? Integer.compare(left.getPublishedPort(), right.getPublishedPort())
                : left.getProtocol().compareTo(right.getProtocol()));
        StringBuilder text = new StringBuilder();
        int from = 0;
        for (int i = 1; i <= sorted.size(); i++) {
            if (i == sorted.size() || !extendsRange(sorted, from, i)) {
                text.append(text.isEmpty() ? "" : ", ").append(range(sorted.get(from), sorted.get(i - 1)));
                from = i;
            }
        }
        return text.toString();
    }

    /** True if the port at index {@code next} extends the range that starts at index {@code from}. */
    private static boolean extendsRange(List<IngressPort> ports, int from, int next) {
        IngressPort first = ports.get(from);
        IngressPort port = ports.get(next);
        int step = next == from + 1
                ? port.getTargetPort() - first.getTargetPort()
                : ports.get(from + 1).getTargetPort() - first.getTargetPort();
        return port.getProtocol() == first.getProtocol() && port.getOnlyAt().equals(first.getOnlyAt())
                && port.getPublishedPort() == first.getPublishedPort() + next - from
                && (step == 0 || step == 1) && port.getTargetPort() == first.getTargetPort() + step * (next - from);
    }

    private static String range(IngressPort first, IngressPort last) {
        String address = first.getOnlyAt().indexOf(':') < 0 ? first.getOnlyAt() : "[" + first.getOnlyAt() + "]";
        return (address.isEmpty() ? "*" : address) + ":" + range(first.getPublishedPort(), last.getPublishedPort())
                + "->"
                + range(first.getTargetPort(), last.getTargetPort()) + "/" + DockerText.of(first.getProtocol());
    }

    private static String range(int first, int last) {
        return first == last ? Integer.toString(first) : first + "-" + last;
    }
}

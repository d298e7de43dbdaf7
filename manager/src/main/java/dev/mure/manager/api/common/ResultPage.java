package dev.mure.manager.api.common;

import com.google.protobuf.Message;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.limits.MessageChunks;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The part of a list that is returned to a client: the whole list, or one page.
 *
 * @param nextToken the token for the next page; empty on the last page
 */
public record ResultPage<V extends Message>(List<V> elements, String next) {

    /** Leaves space for the rest of the response. */
    private static final int MAX_BYTES = Limits.MESSAGE_BYTES - (64 << 10);

    /**
     * The page that a client requests.
     *
     * @param size the maximum number of elements; 0 for all
     * @param token the token from the previous page; empty for the first page
     */
    public record Wanted(int size, String token) {}

    private record Placed<T>(PageCursor place, T element) {}

    /**
     * Sorts a list and returns the requested page.
     *
     * @param view converts an element to its API representation
     */
    public static <T, V extends Message> ResultPage<V> of(Stream<T> list, Function<T, PageCursor> place, Function<T, V> view,
            Wanted wanted) throws RejectedException {
        Optional<PageCursor> before = wanted.token.isEmpty() ? Optional.empty() : Optional.of(PageCursor.parse(wanted.token));
        List<Placed<T>> rest = list.map(element -> new Placed<>(place.apply(element), element))
                .filter(placed -> before.isEmpty() || placed.place.compareTo(before.get()) > 0)
                .sorted(Comparator.comparing(Placed::place))
                .toList();
        List<V> page = new ArrayList<>();
        long bytes = 0;
        for (Placed<T> placed : rest) {
            V shown = view.apply(placed.element);
            bytes += MessageChunks.bytes(shown);
            if (wanted.size == 0 && bytes > MAX_BYTES) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("the answer would have more than 16 MiB: ask for less with a filter, or for"
                                + " pages with page_size")
                        .asRuntimeException();
            }
            if (wanted.size != 0 && !page.isEmpty() && (page.size() == wanted.size || bytes > MessageChunks.MAX_BYTES)) {
                return new ResultPage<>(page, rest.get(page.size() - 1).place.token());
            }
            page.add(shown);
        }
        return new ResultPage<>(page, "");
    }
}

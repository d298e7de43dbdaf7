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
public record ResultPage<V extends Message>(List<V> elements, String nextToken) {

    /** Leaves space for the rest of the response. */
    private static final int MAX_BYTES = Limits.MESSAGE_BYTES - (64 << 10);

    /**
     * The page that a client requests.
     *
     * @param size the maximum number of elements; 0 for all
     * @param token the token from the previous page; empty for the first page
     */
    public record PageRequest(int size, String token) {}

    private record Positioned<T>(PageCursor cursor, T element) {}

    /**
     * Sorts a list and returns the requested page.
     *
     * @param view converts an element to its API representation
     */
    public static <T, V extends Message> ResultPage<V> of(Stream<T> list, Function<T, PageCursor> cursor,
            Function<T, V> view,
            PageRequest request) throws RejectedException {
        Optional<PageCursor> after =
                request.token.isEmpty() ? Optional.empty() : Optional.of(PageCursor.parse(request.token));
        List<Positioned<T>> remaining = list.map(element -> new Positioned<>(cursor.apply(element), element))
                .filter(positioned -> after.isEmpty() || positioned.cursor.compareTo(after.get()) > 0)
                .sorted(Comparator.comparing(Positioned::cursor))
                .toList();
        List<V> page = new ArrayList<>();
        long bytes = 0;
        for (Positioned<T> positioned : remaining) {
            V message = view.apply(positioned.element);
            bytes += MessageChunks.encodedSize(message);
            if (request.size == 0 && bytes > MAX_BYTES) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("the response would exceed 16 MiB: use a filter, or paginate with page_size")
                        .asRuntimeException();
            }
            if (request.size != 0 && !page.isEmpty()
                    && (page.size() == request.size || bytes > MessageChunks.MAX_BYTES)) {
                return new ResultPage<>(page, remaining.get(page.size() - 1).cursor.toToken());
            }
            page.add(message);
        }
        return new ResultPage<>(page, "");
    }
}

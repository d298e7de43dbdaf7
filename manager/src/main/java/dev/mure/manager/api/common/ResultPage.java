package dev.mure.manager.api.common;

import com.google.protobuf.Message;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.limits.MessageChunks;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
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

    private record Positioned<T>(PageCursor cursor, T element) implements Comparable<Positioned<T>> {

        @Override
        public int compareTo(Positioned<T> other) {
            return cursor.compareTo(other.cursor);
        }
    }

    /**
     * Sorts a list and returns the requested page. The page is charged to the call as it grows, so that little is built
     * in vain if the {@link ResponseBudget} is used up.
     *
     * @param view converts an element to its API representation
     */
    public static <T, V extends Message> ResultPage<V> of(Stream<T> list, Function<T, PageCursor> cursor,
            Function<T, V> view,
            PageRequest request) throws RejectedException {
        Optional<PageCursor> after =
                request.token.isEmpty() ? Optional.empty() : Optional.of(PageCursor.parse(request.token));
        // A heap, because a page needs only the first elements in order.
        Queue<Positioned<T>> remaining = new PriorityQueue<>(
                list.map(element -> new Positioned<>(cursor.apply(element), element))
                        .filter(positioned -> after.isEmpty() || positioned.cursor.compareTo(after.get()) > 0)
                        .toList());
        List<V> page = new ArrayList<>();
        Optional<PageCursor> last = Optional.empty();
        long bytes = 0;
        while (!remaining.isEmpty()) {
            Positioned<T> next = remaining.remove();
            V message = view.apply(next.element);
            int size = MessageChunks.encodedSize(message);
            if (request.size == 0 && bytes + size > MAX_BYTES) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("the response would exceed 16 MiB: use a filter, or paginate with page_size")
                        .asRuntimeException();
            }
            if (request.size != 0 && last.isPresent()
                    && (page.size() == request.size || bytes + size > MessageChunks.MAX_BYTES)) {
                return new ResultPage<>(page, last.get().toToken());
            }
            ResponseBudget.chargeCurrentCall(size);
            bytes += size;
            page.add(message);
            last = Optional.of(next.cursor);
        }
        return new ResultPage<>(page, "");
    }
}

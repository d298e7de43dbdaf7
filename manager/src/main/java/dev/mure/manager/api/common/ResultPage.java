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
 * What a client gets of a list: all of it, or a page.
 *
 * @param next token for the next page; empty after the last
 */
public record ResultPage<V extends Message>(List<V> elements, String next) {

    /** Leaves room for what is around the list. */
    private static final int MAX_BYTES = Limits.MESSAGE_BYTES - (64 << 10);

    /**
     * Which page a client asks for.
     *
     * @param size most elements; 0 = all
     * @param token of the page before; empty = from the beginning
     */
    public record Wanted(int size, String token) {}

    private record Placed<T>(PageCursor place, T element) {}

    /**
     * Puts a list in order and cuts out what is wanted.
     *
     * @param view makes what is shown of an element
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

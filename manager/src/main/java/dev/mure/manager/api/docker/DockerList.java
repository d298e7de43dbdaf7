package dev.mure.manager.api.docker;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.node.template.JsonTreeWriter;
import io.grpc.MethodDescriptor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Reads a list of the Control API page by page, and renders it as one JSON array, because Docker's API has no pages. A
 * large array is rendered in parts, each after the previous one has been sent.
 *
 * @param query the request, without a page size or token
 */
record DockerList<Q extends Message, R extends Message>(DockerRequest request, MethodDescriptor<Q, R> rpc, Q query) {

    /** The manager limits a page by its bytes. */
    private static final int MAX_PAGE_SIZE = 1 << 29;
    /** A part ends with the page that takes it past this size. */
    private static final int PART_BYTES = 1 << 20;
    /** Documents can be far larger than their page, because they include other objects. */
    private static final int MAX_RENDERED_PAGE_BYTES = 8 << 20;

    /** Adds the documents of the matching elements of a page. */
    interface Renderer<R> {
        void render(R page, Documents documents) throws DockerApiException;
    }

    /** Returns the elements of all pages. They stay charged to the request. */
    <V> List<V> readAll(Function<R, List<V>> elements) throws DockerApiException {
        List<V> all = new ArrayList<>();
        String token = "";
        do {
            R page = read(token, MAX_PAGE_SIZE);
            all.addAll(elements.apply(page));
            token = nextToken(page);
        } while (!token.isEmpty());
        return all;
    }

    /** Returns the whole array, or its first part. */
    DockerResponse.Document render(Renderer<R> renderer) throws DockerApiException {
        return render(renderer, read("", MAX_PAGE_SIZE), "", true);
    }

    /**
     * Like {@link #render(Renderer)}, but uses a cache for a list of one page. The cache retains only the last such
     * list.
     *
     * @param inputs returns all that the documents of a page depend on
     */
    DockerResponse.Document render(Renderer<R> renderer, ResponseCache cache, Function<R, Object> inputs)
            throws DockerApiException {
        R page = read("", MAX_PAGE_SIZE);
        return nextToken(page).isEmpty()
                ? cache.get(rpc.getFullMethodName(), inputs.apply(page), () -> render(renderer, page, "", true))
                : render(renderer, page, "", true);
    }

    /** Renders one part, beginning with a page that has been read with the token. */
    private DockerResponse.Document render(Renderer<R> renderer, R firstPage, String firstToken, boolean startsArray)
            throws DockerApiException {
        ByteString part = startsArray ? ByteString.copyFromUtf8("[") : ByteString.EMPTY;
        boolean empty = startsArray;
        R page = firstPage;
        String token = firstToken;
        int pageSize = MAX_PAGE_SIZE;
        while (true) {
            Documents documents = new Documents(request.reservation(), empty);
            try {
                renderer.render(page, documents);
                part = part.concat(documents.json.toByteString());
                empty &= documents.count == 0;
                token = nextToken(page);
                pageSize = Math.min(2 * pageSize, MAX_PAGE_SIZE);
                if (token.isEmpty()) {
                    return new DockerResponse.Buffered(200, DockerResponse.JSON,
                            part.concat(ByteString.copyFromUtf8("]\n")));
                }
            } catch (PageTooLargeException e) {
                pageSize = documents.count / 2;
            }
            if (part.size() >= PART_BYTES) {
                String next = token;
                return new DockerResponse.Partial(part, () -> render(renderer, read(next, MAX_PAGE_SIZE), next, false));
            }
            // Only the documents remain of a page.
            request.reservation().charge(part.size() - request.reservation().charged());
            page = read(token, pageSize);
        }
    }

    private R read(String token, int pageSize) throws DockerApiException {
        @SuppressWarnings("unchecked") // The builder builds a message of the request's own type.
        Q page = (Q) query.toBuilder().setField(field(query, "page_size"), pageSize)
                .setField(field(query, "page_token"), token).build();
        return request.call(rpc, page);
    }

    private static String nextToken(Message page) {
        return (String) page.getField(field(page, "next_page_token"));
    }

    private static FieldDescriptor field(Message message, String name) {
        return message.getDescriptorForType().findFieldByName(name);
    }

    /** The JSON of one page's elements. */
    static final class Documents {

        private final Reservation reservation;
        private final boolean startsArray;
        private final ByteString.Output json = ByteString.newOutput();
        private int count;

        private Documents(Reservation reservation, boolean startsArray) {
            this.reservation = reservation;
            this.startsArray = startsArray;
        }

        void add(Object document) {
            count++;
            if (json.size() > MAX_RENDERED_PAGE_BYTES) {
                throw new PageTooLargeException();
            }
            byte[] bytes = JsonTreeWriter.compact(document).getBytes(StandardCharsets.UTF_8);
            reservation.charge(bytes.length);
            if (count > 1 || !startsArray) {
                json.write(',');
            }
            json.write(bytes, 0, bytes.length);
        }
    }

    /** Abandons a page, which is then read again with fewer elements. */
    private static final class PageTooLargeException extends RuntimeException {}
}

package dev.mure.client.transport;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.function.Function;

/**
 * Reads a list page by page, after a manager has refused it as too large for one response. Clients request the whole
 * list first: it then shows one state, and a command need not load the schema's descriptors.
 */
public final class ListPages {

    /** The manager limits a page by its bytes. */
    private static final int PAGE_SIZE = Integer.MAX_VALUE;

    private ListPages() {}

    /** True if the request is for a whole list, and failed with the code by which a manager asks for pagination. */
    public static boolean areNeeded(Message request, Code failure) {
        if (failure != Code.RESOURCE_EXHAUSTED) {
            return false;
        }
        FieldDescriptor pageSize = request.getDescriptorForType().findFieldByName("page_size");
        return pageSize != null && !request.hasField(pageSize);
    }

    /** Returns one response with the elements of all pages, and with the index and the times of the last page. */
    public static <Q extends Message, R extends Message> R readAll(Q request, Function<Q, R> call) {
        Q firstRequest = with(request, "page_size", PAGE_SIZE);
        R page = call.apply(firstRequest);
        FieldDescriptor nextToken = page.getDescriptorForType().findFieldByName("next_page_token");
        Message.Builder all = page.toBuilder();
        while (page.hasField(nextToken)) {
            page = call.apply(with(firstRequest, "page_token", page.getField(nextToken)));
            all.mergeFrom(page);
        }
        @SuppressWarnings("unchecked") // The builder builds a message of the response's own type.
        R response = (R) all.clearField(nextToken).build();
        return response;
    }

    @SuppressWarnings("unchecked") // The builder builds a message of the request's own type.
    private static <Q extends Message> Q with(Q request, String field, Object value) {
        return (Q) request.toBuilder().setField(request.getDescriptorForType().findFieldByName(field), value).build();
    }
}

package dev.mure.manager.api.http;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/** The two message encodings of the Connect protocol. */
enum MessageCodec {
    PROTO {
        @Override
        Message parse(byte[] bytes, Message prototype) throws InvalidProtocolBufferException {
            return prototype.getParserForType().parseFrom(bytes);
        }

        @Override
        byte[] write(Message message) {
            return message.toByteArray();
        }
    },
    JSON {
        @Override
        Message parse(byte[] bytes, Message prototype) throws IOException {
            Message.Builder builder = prototype.newBuilderForType();
            // Unknown fields are errors, because a misspelt field would otherwise silently get its default.
            JsonFormat.parser()
                    .merge(new InputStreamReader(new ByteArrayInputStream(bytes), StandardCharsets.UTF_8), builder);
            return builder.build();
        }

        @Override
        byte[] write(Message message) throws InvalidProtocolBufferException {
            return JsonFormat.printer().omittingInsignificantWhitespace().print(message)
                    .getBytes(StandardCharsets.UTF_8);
        }
    };

    abstract Message parse(byte[] bytes, Message prototype) throws IOException;

    abstract byte[] write(Message message) throws IOException;

    /** Returns the codec for a content type, ignoring parameters such as the charset. */
    static Optional<MessageCodec> ofContentType(String contentType, String prefix) {
        String type = contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        for (MessageCodec codec : values()) {
            if (type.equals(prefix + codec.id())) {
                return Optional.of(codec);
            }
        }
        return Optional.empty();
    }

    /** Returns the codec's name in content types. */
    String id() {
        return name().toLowerCase(Locale.ROOT);
    }
}

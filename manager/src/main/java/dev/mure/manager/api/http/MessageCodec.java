package dev.mure.manager.api.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import java.io.BufferedWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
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
        void write(Message message, OutputStream out) throws IOException {
            message.writeTo(out);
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
        void write(Message message, OutputStream out) throws IOException {
            Writer text = new BufferedWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8), 1 << 10);
            JsonFormat.printer().omittingInsignificantWhitespace().appendTo(message, text);
            text.flush();
        }
    };

    abstract Message parse(byte[] bytes, Message prototype) throws IOException;

    abstract void write(Message message, OutputStream out) throws IOException;

    ByteString serialize(Message message) throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        write(message, bytes);
        return bytes.toByteString();
    }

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

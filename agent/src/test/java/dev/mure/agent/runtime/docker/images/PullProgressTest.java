package dev.mure.agent.runtime.docker.images;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PullProgressTest {

    /** With the containerd image store, an engine repeats the same offset ten times a second. */
    @Test
    void onlyAChangedOffsetCountsAsProgress() {
        PullProgress progress = new PullProgress();
        assertThat(Stream.of("{'status':'Pulling from web','id':'1'}",
                "{'status':'Downloading','progressDetail':{'current':10,'total':99},'id':'a'}",
                "{'status':'Downloading','progressDetail':{'current':10,'total':99},'id':'b'}",
                "{'status':'Downloading','progressDetail':{'current':10,'total':99},'id':'a'}",
                "{'status':'Downloading','progressDetail':{'current':10,'total':99},'id':'b'}",
                "{'status':'Downloading','progressDetail':{'current':11,'total':99},'id':'b'}",
                "{'status':'Download complete','progressDetail':{},'id':'a'}",
                "{'status':'Download complete','progressDetail':{},'id':'a'}",
                "{'status':'Downloading','progressDetail':{'current':11,'total':99},'id':'b'}")
                .map(PullProgressTest::message)
                .map(progress::update))
                .containsExactly(true, true, true, false, false, true, true, false, false);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', nullValues = "-", textBlock = """
            {"errorDetail":{"message":"denied"},"error":"denied"} | denied
            {"errorDetail":{"code":401,"message":"denied"}}       | denied
            {"error":"denied"}                                    | denied
            {"error":"denied","errorDetail":{}}                   | denied
            {"error":null,"errorDetail":null}                     | -
            {"status":"Pulling"}                                  | -
            """)
    void anErrorIsReadFromEitherField(String message, String error) {
        assertThat(PullProgress.error(message(message))).isEqualTo(Optional.ofNullable(error));
    }

    private static JsonObject message(String json) {
        return JsonParser.parseString(json.replace('\'', '"')).getAsJsonObject();
    }
}

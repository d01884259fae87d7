package io.leasehold.recordstore.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.Capability;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class JsonTest {

    @Test
    void itWritesWhatJacksonsMapperWrites() {
        Json json = Json.object()
                .put("text", "a\"\\\n\u0001\u007fé\u2028\uD83D\uDE00")
                .put("numbers", List.of(1, Long.MIN_VALUE))
                .put("none", List.of())
                .put("byConstant", Map.of(Capability.SURVIVES_RESTART, true));
        json.putObject("empty");
        json.putObject("outer").put("objects", List.of(Map.of("a", 1), Map.of("b", false)));

        JsonNode mapped = new ObjectMapper().valueToTree(json.value());
        assertThat(json.toString()).isEqualTo(mapped.toString());
        assertThat(json.toPrettyString()).isEqualTo(mapped.toPrettyString());
    }

    @Test
    void aFieldThatIsAbsentOrNullOrOfAnotherTypeReadsAsEmpty() throws IOException {
        Json json = Json.parse("{\"a\": {\"b\": 7, \"c\": null}, \"d\": [\"e\", true]}");

        assertThat(json.path("a", "b").asLong(-1)).isEqualTo(7);
        assertThat(json.path("d").elements()).extracting(Json::asText).containsExactly("e", "");
        assertThat(json.path("d").elements()).extracting(Json::asBoolean).containsExactly(false, true);
        assertThat(List.of(json.path("x"), json.path("a", "c"), json.path("a", "b", "x")))
                .containsOnly(Json.MISSING);
        assertThat(json.path("a").has("c")).isFalse();
        assertThat(json.path("a").asLong(-1)).isEqualTo(-1);
        assertThat(json.path("a").elements()).isEmpty();
    }

    @Test
    void aTextThatOnlyBeginsAsJsonIsRefused() {
        assertThatThrownBy(() -> Json.parse("404 page not found")).isInstanceOf(IOException.class);
    }
}

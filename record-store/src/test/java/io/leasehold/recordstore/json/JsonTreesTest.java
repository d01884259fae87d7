package io.leasehold.recordstore.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.LeaseRecord;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTreesTest {

    private static Object read(String text) throws IOException {
        try (JsonParser parser = new JsonFactory().createParser(text)) {
            return JsonTrees.read(parser);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {" ", "null", "{\"\":[{},[],true,false,null,\"x\"]}", "[-1,1.0,1e400,9223372036854775808]"})
    void aTreeIsThatOfAMapper(String text) throws IOException {
        assertThat(JsonTrees.toJson(read(text)))
                .isEqualTo(new ObjectMapper().readTree(text).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"{} {}", "{}]", "[1,", "[", "{\"a\":", "{\"a\"}", "{"})
    void anythingButOneWholeValueIsRefused(String text) {
        assertThatThrownBy(() -> read(text)).isInstanceOf(JsonProcessingException.class);
    }

    @Test
    void theCodecLoadsNothingOfDatabind() throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        List<String> loaded = new ArrayList<>();
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
                    @Override
                    protected Class<?> findClass(String name) throws ClassNotFoundException {
                        loaded.add(name);
                        return super.findClass(name);
                    }
                }) {
            loader.loadClass(RecordCodec.class.getName())
                    .getMethod("decode", String.class, byte[].class)
                    .invoke(null, "k", RecordCodec.encode(LeaseRecord.neverUsed("k")));
        }
        assertThat(loaded).contains(JsonParser.class.getName()).noneMatch(name -> name.contains(".databind."));
    }
}

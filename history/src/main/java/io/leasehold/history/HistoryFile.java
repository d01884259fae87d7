package io.leasehold.history;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.deser.std.StdDelegatingDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.databind.type.LogicalType;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.TextFile;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The format of the files of a history. Each line is a JSON object, and the first line is the header; docs/history-format.md names the
 * fields. Jackson maps an {@link Entry} to fields by the names of its components. Only a fence is not one field, but three.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class HistoryFile {

    /** The longest line, in bytes. The final content of a register is the longest there is. */
    static final int MAX_LINE_BYTES = 8 << 20;

    static final Logger LOG = LoggerFactory.getLogger(FlightRecorder.class);

    private static final String VERSION = "leasehold-history";

    /** These fields are readings of the source's clock. */
    private static final List<String> READINGS = List.of("at", "called", "validUntil");

    private static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(3)
                            .maxStringLength(1 << 16)
                            .build())
                    .build())
            .enable(
                    DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
                    DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                    DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
            .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
            .withCoercionConfig(
                    LogicalType.Textual,
                    texts -> texts.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                            .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                            .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .addMixIn(Kind.class, LowerCase.class)
            .addMixIn(LossReason.class, LowerCase.class)
            .addModule(new SimpleModule()
                    .addSerializer(LeaseId.class, ToStringSerializer.instance)
                    .addSerializer(FencingToken.class, ToStringSerializer.instance)
                    .addDeserializer(LeaseId.class, parsed(LeaseId::parse))
                    .addDeserializer(FencingToken.class, parsed(FencingToken::parse)))
            .build();

    /** The forms of a line, by action and kind. */
    private static final Map<String, Form> FORMS = new HashMap<>();

    static {
        for (Class<?> type : Entry.class.getPermittedSubclasses()) {
            Set<String> components = Arrays.stream(type.getRecordComponents())
                    .map(RecordComponent::getName)
                    .collect(Collectors.toSet());
            for (String line : type.getAnnotation(Line.class).value()) {
                FORMS.put(line, new Form(type.asSubclass(Entry.class), components));
            }
        }
    }

    private HistoryFile() {}

    private record Form(Class<? extends Entry> type, Set<String> components) {}

    /** Writes {@code TAKEN_OVER} as {@code taken-over}. */
    @EnumNaming(EnumNamingStrategies.KebabCaseStrategy.class)
    private interface LowerCase {}

    private static <T> StdDelegatingDeserializer<T> parsed(Function<String, T> parser) {
        return new StdDelegatingDeserializer<>(new StdConverter<String, T>() {
            @Override
            public T convert(String text) {
                return parser.apply(text);
            }
        });
    }

    /**
     * The first line: who recorded, and with which clock. All JVMs of one Linux host read the same monotonic clock, which has the name
     * of the host's boot id. Any other clock gets a random name. It is compared by the wall clock, which was read together with it.
     */
    record Header(String source, String clock, long anchorNanos, long anchorWallMillis) {

        private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

        static Header of(String source, LeaseClock clock) {
            String name = UUID.randomUUID().toString();
            if (clock == LeaseClock.system() && Files.exists(BOOT_ID)) {
                try {
                    name = Files.readString(BOOT_ID).strip();
                } catch (IOException e) {
                    LOG.warn("the clock of '{}' gets a random name: {} cannot be read", source, BOOT_ID, e);
                }
            }
            return new Header(source, name, clock.nanoTime(), clock.wallMillis());
        }

        /** What to add to a reading to place it on the wall clock. */
        long offsetToWall() {
            return anchorWallMillis * 1_000_000 - anchorNanos;
        }

        String line() {
            ObjectNode line = JSON.createObjectNode().put(VERSION, 1);
            return line.setAll(JSON.<ObjectNode>valueToTree(this)) + "\n";
        }
    }

    /** The line of an event, without its source: the header names that. */
    static String line(long sequence, long nanoTime, Actor actor, Entry entry) {
        Line form = entry.getClass().getAnnotation(Line.class);
        String[] name = form.value()[0].split(" ", 2);
        ObjectNode line = JSON.createObjectNode()
                .put("seq", sequence)
                .put("at", nanoTime)
                .put("process", actor.process())
                .put("client", actor.client())
                .put("action", name[0])
                .put("kind", name[1]);
        ObjectNode fields = JSON.valueToTree(entry);
        if (fields.remove("fence") instanceof ObjectNode fence) {
            line.setAll(fence);
        }
        if (fields.remove("highest") instanceof ObjectNode highest) {
            line.set("highestToken", highest.get("token"));
            line.set("highestLeaseId", highest.get("leaseId"));
        }
        return line.setAll(fields) + "\n"; // an entry's own kind replaces the one above
    }

    /** Makes the error for a damaged line. */
    interface Errors {
        RuntimeException of(Path file, long line, String field, String problem);
    }

    /** What a line after the header says. */
    record Row(long sequence, long nanoTime, Actor actor, Entry entry) {}

    /** Reads a file from its first line to its last. A last line without its newline was cut off by a crash and is left out. */
    static final class Reader implements Closeable {

        private final Path file;
        private final Errors errors;
        private final TextFile text;
        private long number;

        Reader(Path file, Errors errors) throws IOException {
            this.errors = errors;
            this.file = file;
            this.text = TextFile.open(file, MAX_LINE_BYTES);
        }

        /** Reads the first line. */
        Header header() throws IOException {
            ObjectNode fields = next();
            if (fields == null) {
                throw invalid("line", "found the end of the file, expected a header");
            }
            JsonNode version = fields.remove(VERSION);
            if (!IntNode.valueOf(1).equals(version)) {
                throw invalid(VERSION, "found " + version + ", expected version 1");
            }
            return value(fields, Header.class);
        }

        /** Reads all other lines, and adds the offset to each reading of the source's clock. */
        <E> List<E> events(long offset, int maxEvents, Function<Row, E> asEvent) throws IOException {
            List<E> events = new ArrayList<>();
            for (ObjectNode line = next(); line != null; line = next()) {
                Row row = row(line, offset);
                if (row.sequence() != events.size() + 1) {
                    throw invalid("seq", "found " + row.sequence() + ", expected " + (events.size() + 1));
                } else if (events.size() == maxEvents) {
                    throw invalid("line", "found another event, expected at most " + maxEvents + " events");
                }
                events.add(asEvent.apply(row));
            }
            return events;
        }

        /** The fields that all events have. */
        @JsonIgnoreProperties(ignoreUnknown = true)
        private record Common(long seq, long at, String process, String client, String action, Kind kind) {}

        private Row row(ObjectNode line, long offset) {
            for (String reading : READINGS) {
                if (line.path(reading).isIntegralNumber() && line.path(reading).canConvertToLong()) {
                    line.put(reading, line.path(reading).longValue() + offset);
                }
            }
            Common common = value(line, Common.class);
            String name = common.action() + " " + line.path("kind").textValue();
            Form form = FORMS.get(name);
            if (form == null) {
                throw invalid("action", "found '" + name + "', expected one of " + FORMS.keySet());
            }
            JsonNode key = line.path("key");
            line.remove(List.of("seq", "at", "process", "client", "action"));
            if (!form.components().contains("kind")) {
                line.remove("kind");
            }
            if (form.components().contains("highest")) {
                nest(line, "highest", "highestToken", "highestLeaseId");
            }
            if (form.components().contains("fence")) {
                nest(line, "fence", "token", "leaseId");
                line.remove("key");
            }
            requireKey(key);
            Actor actor = new Actor(common.process(), common.client());
            return new Row(common.seq(), common.at(), actor, value(line, form.type()));
        }

        private void requireKey(JsonNode key) {
            try {
                String unused = key.isTextual() ? LeaseSpec.requireKey(key.textValue()) : "";
            } catch (IllegalArgumentException e) {
                throw invalid("key", String.valueOf(e.getMessage()));
            }
        }

        private static void nest(ObjectNode line, String fence, String token, String leaseId) {
            ObjectNode fields = JSON.createObjectNode();
            fields.set("key", line.get("key"));
            fields.set("token", line.remove(token));
            fields.set("leaseId", line.remove(leaseId));
            line.set(fence, fields);
        }

        private <T> T value(ObjectNode fields, Class<T> type) {
            try {
                return JSON.treeToValue(fields, type);
            } catch (JsonMappingException e) {
                List<String> path = e.getPath().stream()
                        .map(JsonMappingException.Reference::getFieldName)
                        .filter(name -> name != null && !name.equals("fence"))
                        .toList();
                throw invalid(path.isEmpty() ? "line" : path.get(0), e.getOriginalMessage());
            } catch (JsonProcessingException e) {
                throw invalid("line", e.getOriginalMessage());
            }
        }

        /** The next line, or null at the end of the file. */
        private @Nullable ObjectNode next() throws IOException {
            try {
                Optional<String> line = text.nextLine().filter(unused -> !text.endedWithinLine());
                number = Math.max(1, text.lineNumber());
                return line.map(this::object).orElse(null);
            } catch (TextFile.MalformedException e) {
                number = text.lineNumber();
                if (text.endedWithinLine()) {
                    return null;
                }
                throw invalid("line", "found that " + e.getMessage());
            }
        }

        private ObjectNode object(String line) {
            try {
                if (JSON.readTree(line) instanceof ObjectNode fields) {
                    return fields;
                }
                throw invalid("line", "found " + line + ", expected a JSON object");
            } catch (JsonProcessingException e) {
                throw invalid("line", "found " + line + ", expected one JSON object: " + e.getOriginalMessage());
            }
        }

        private RuntimeException invalid(String field, String problem) {
            return errors.of(file, number, field, problem);
        }

        @Override
        public void close() throws IOException {
            text.close();
        }
    }
}

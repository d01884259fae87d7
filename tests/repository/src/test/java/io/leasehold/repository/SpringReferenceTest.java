package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The reference names all of Spring's annotations, properties and events. The test reads their sources. */
class SpringReferenceTest {

    private static final String PAGE = "reference/spring.md";
    private static final String EVENTS = "reference/events.md";
    private static final String SPRING = "integrations/spring";
    private static final String STARTER = "integrations/spring-boot-starter";
    private static final String COMPONENT =
            "(?:@DefaultValue\\(\"(.*?)\"\\)\\s+)?(?:@\\w+\\s+)*(\\w+)(?:<(?:\\w+, )?(\\w+)>)? (\\w+)\\s*(?:,|$)";

    /** A default that the code leaves empty is described in words, or by the property that counts in its place. */
    private static final String IN_WORDS = "";

    @Test
    void eachAnnotationHasASection() {
        assertThat(inAllOf(SPRING, "public @interface (\\w+)"))
                .contains("Leased")
                .allSatisfy(name -> assertThat(ManualTable.page(PAGE)).containsPattern("(?m)^## .*@" + name + "$"));
    }

    @Test
    void eachAttributeIsListedWithItsDefault() {
        List<ManualTable> tables = ManualTable.all(PAGE, "attribute");
        statesDefaults(tables.get(0), attributesOf("Leased"));
        statesDefaults(tables.get(1), attributesOf("LeaderOnly"));
        assertThat(attributesOf("Unfenced"))
                .as("the page says that it has none")
                .isEmpty();
        assertThat(ManualTable.first(PAGE, "value").names()).hasSameElementsAs(constantsOf("Leased"));
    }

    @Test
    void eachPropertyIsListedWithItsDefault() {
        Map<String, String> properties = new LinkedHashMap<>();
        inAllOf(STARTER, "\"(leasehold\\.[a-z.-]+)\"").forEach(name -> properties.put(name, IN_WORDS));
        for (String type : inAllOf(STARTER, "@ConfigurationProperties\\(\"leasehold\"\\)\\s+[a-z ]+(\\w+)")) {
            addProperties("leasehold.", type, MainSources.code(STARTER, type), properties);
        }
        inAllOf(STARTER, "@ConditionalOnEnabledHealthIndicator\\(\"(\\w+)\"")
                .forEach(name -> properties.put("management.health." + name + ".enabled", "`true`"));
        statesDefaults(ManualTable.first(PAGE, "property"), properties);
    }

    @Test
    void eachEventIsListedWithItsFields() {
        Map<String, String> fields = ManualTable.all(EVENTS, "event").get(1).column("fields");
        assertThat(fields.keySet()).hasSameElementsAs(inAllOf(SPRING, "public record (\\w+Event)\\("));
        assertThat(fields)
                .allSatisfy((event, cell) -> assertThat(ManualTable.codeIn(cell))
                        .hasSameElementsAs(componentsOf(event, MainSources.code(SPRING, event))
                                .map(component -> component.group(4))
                                .toList()));
        assertThat(ManualTable.first(EVENTS, "reason for a skip").names())
                .hasSameElementsAs(constantsOf("LeaseSkippedEvent"));
    }

    private static void statesDefaults(ManualTable table, Map<String, String> defaults) {
        Map<String, String> stated = table.column("default");
        assertThat(stated.keySet()).hasSameElementsAs(defaults.keySet());
        defaults.forEach((name, value) -> {
            if (value.equals(IN_WORDS)) {
                assertThat(stated.get(name)).as(name).matches("[a-z' ,]+|`leasehold\\..*`");
            } else {
                assertThat(stated).containsEntry(name, value);
            }
        });
    }

    private static Map<String, String> attributesOf(String annotation) {
        Map<String, String> defaults = new LinkedHashMap<>();
        MainSources.find("(\\w+)\\(\\)( default (?:\\w+\\.)?\"?(.*?)\"?)?;", MainSources.code(SPRING, annotation))
                .forEach(attribute -> defaults.put(
                        attribute.group(1), attribute.group(2) == null ? "required" : asCode(attribute.group(3))));
        return defaults;
    }

    /** Follows nested records and maps, as Spring's binder does. */
    private static void addProperties(String prefix, String type, String source, Map<String, String> properties) {
        componentsOf(type, source).forEach(component -> {
            String name =
                    prefix + component.group(4).replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
            boolean isMap = component.group(2).equals("Map");
            String valueType = isMap ? component.group(3) : component.group(2);
            if (source.contains("record " + valueType + "(")) {
                addProperties(name + (isMap ? ".KEY." : "."), valueType, source, properties);
            } else {
                properties.put(isMap ? name + ".NAME" : name, asCode(component.group(1)));
            }
        });
    }

    private static Stream<MatchResult> componentsOf(String type, String source) {
        return MainSources.find("(?s)record " + type + "\\((.*?)\\) \\{", source)
                .flatMap(header -> MainSources.find(COMPONENT, header.group(1)));
    }

    private static String asCode(String value) {
        return value == null || value.isEmpty() ? IN_WORDS : "`" + value + "`";
    }

    private static List<String> constantsOf(String type) {
        return MainSources.find("(?m)^ +([A-Z_]+),?$", MainSources.code(SPRING, type))
                .map(constant -> constant.group(1))
                .toList();
    }

    private static List<String> inAllOf(String module, String regex) {
        return MainSources.files(module).stream()
                .flatMap(file -> MainSources.find(regex, MainSources.code(file)))
                .map(match -> match.group(1))
                .toList();
    }
}

package io.leasehold.spring.internal.jdbc;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Classifies a SQL statement by its text. A statement that is not recognised counts as a write. */
enum SqlKind {

    /** Changes settings or savepoints, perhaps also which database the following statements mean. */
    SETTING,
    READ,
    /** A query that calls a function which may write. */
    CALLING_QUERY,
    WRITE,
    /** Commits by itself, or cannot run in a transaction. */
    SELF_COMMITTING,
    BEGIN,
    COMMIT,
    ROLLBACK;

    private static final Pattern NO_CODE =
            Pattern.compile("'[^']*+'|\"[^\"]*+\"|`[^`]*+`|--[^\\n]*+|/\\*(?!!).*?\\*/", Pattern.DOTALL);
    private static final Pattern FIRST_WORD = Pattern.compile("[\\s(]*+([a-z]*+)");
    private static final Pattern CHANGE =
            Pattern.compile("\\b(insert|delete|merge|into|(?<!for |key )update)\\b(?! ?\\()");
    private static final Pattern CALL = Pattern.compile("\\b(\\w++) ?\\(");
    private static final Pattern OUTSIDE_TRANSACTIONS = Pattern.compile(
            "(vacuum|reindex|cluster|discard|alter system|(create|drop) (database|tablespace))\\b.*|(create|drop|alter) .*\\bconcurrently\\b.*");
    private static final Set<String> DEFINITIONS =
            words("create alter drop truncate rename grant revoke analyze optimize repair flush lock unlock");

    /** What may precede a parenthesis, and is no function of the application. */
    private static final Set<String> HARMLESS = words(
            "select from join on using where and or not in exists any all as by having over filter"
                    + " union except intersect values when then else distinct lateral limit offset count sum min max avg coalesce nullif cast"
                    + " lower upper length concat substring trim round abs extract now date date_trunc row_number rank varchar char numeric decimal version");

    private static Set<String> words(String text) {
        return Set.of(text.split(" "));
    }

    /** {@code hasTransactionalDdl} is true of PostgreSQL. Elsewhere a definition commits the open transaction. */
    static SqlKind of(String sql, boolean hasTransactionalDdl) {
        String code = NO_CODE.matcher(sql)
                .replaceAll(found -> "\"`".indexOf(found.group().charAt(0)) >= 0 ? "name" : " ")
                .toLowerCase(Locale.ROOT)
                .replaceAll("\\s+", " ");
        List<SqlKind> kinds = Stream.of(code.split(";"))
                .filter(one -> !one.isBlank())
                .map(one -> ofOne(one.strip(), hasTransactionalDdl))
                .toList();
        if (kinds.size() == 1) {
            return kinds.get(0);
        }
        return kinds.stream().anyMatch(kind -> kind.compareTo(WRITE) > 0) ? SELF_COMMITTING : WRITE;
    }

    private static SqlKind ofOne(String code, boolean hasTransactionalDdl) {
        Matcher first = FIRST_WORD.matcher(code);
        String verb = first.lookingAt() ? first.group(1) : "";
        if (OUTSIDE_TRANSACTIONS.matcher(code).matches() || (!hasTransactionalDdl && DEFINITIONS.contains(verb))) {
            return SELF_COMMITTING;
        }
        return switch (verb) {
            case "set" -> code.startsWith("set statement") ? WRITE : SETTING;
            // whoever passes a gate by hand writes no data of the application
            case "insert", "update" ->
                code.startsWith("insert into leasehold_gate ") || code.startsWith("update leasehold_gate ")
                        ? READ
                        : WRITE;
            case "use", "reset", "savepoint", "release" -> SETTING;
            case "begin", "start" ->
                code.matches("begin( (work|transaction|isolation|read)\\b.*)?|start transaction.*") ? BEGIN : WRITE;
            case "commit" -> COMMIT;
            case "end" -> hasTransactionalDdl ? COMMIT : WRITE;
            case "rollback" -> code.contains(" to ") ? SETTING : ROLLBACK;
            case "select", "with", "values", "table", "show", "explain" -> ofQuery(code);
            default -> WRITE;
        };
    }

    private static SqlKind ofQuery(String code) {
        if (CHANGE.matcher(code).find()) {
            return WRITE;
        }
        return CALL.matcher(code).results().allMatch(call -> HARMLESS.contains(call.group(1))) ? READ : CALLING_QUERY;
    }
}

package io.leasehold.tck.internal.harness;

import io.leasehold.LeaseSpec;
import java.util.List;
import java.util.stream.Stream;

/** Lists names of keys that are legal, and that an encoding, a file system or a query language could confuse with one another. */
public final class HostileNames {

    private HostileNames() {}

    public static List<String> all() {
        String paths = "a a/ /a a// a/b a\\b . .. ../a ./a a/.. a/. ~ a.json a.lock a.tmp ";
        String cases = "A Case case CASE stra\u00dfe strasse STRASSE \u0130 i \u0131 I ";
        String patterns = "a* a? [a] {a} {a}b a} { a:b a;b a,b a|b a&b $a ${a} ";
        String codes = "%2F %2f a%2Fb % %00 a+b ' \" ';-- <a> # = @ - -- _ CON nul ";
        String unicode = "e \u00e4 \u00e9 e\u0301 \ud83d\ude00 \ud83d\ude01 \u200b a\u200bb \ufeffa \u202ea \uff0f";
        String longest = "x".repeat(LeaseSpec.MAX_KEY_BYTES - 64); // the key's prefix needs the rest
        return Stream.concat(
                        Stream.of((paths + cases + patterns + codes + unicode).split(" ", -1)),
                        Stream.of("a b", " ", "  ", longest + "1", longest + "2", "x".repeat(255), "x".repeat(256)))
                .toList();
    }
}

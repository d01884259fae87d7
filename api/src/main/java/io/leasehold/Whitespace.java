package io.leasehold;

/** Removes what nobody sees around a text that was typed or pasted. */
final class Whitespace {

    /** No-break spaces, zero-width spaces and the byte order mark, all of which {@link String#strip} keeps. */
    private static final String INVISIBLE = "\u00A0\u2007\u202F\u200B\u2060\uFEFF";

    private Whitespace() {}

    static String strip(String text) {
        int start = 0;
        int end = text.length();
        while (start < end && isInvisible(text.charAt(start))) {
            start++;
        }
        while (start < end && isInvisible(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    private static boolean isInvisible(char character) {
        return Character.isWhitespace(character) || INVISIBLE.indexOf(character) >= 0;
    }
}

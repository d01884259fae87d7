package io.leasehold;

import io.leasehold.internal.Internal;
import java.util.regex.Pattern;

/**
 * Replaces passwords and private keys by {@code ***} in what is about to be shown or logged, and shortens it without uncovering one.
 *
 * @hidden
 */
@Internal
public final class Secrets {

    /** Also the end of a longer name, such as {@code sslpassword} or {@code trustStorePassword}. */
    private static final String NAME =
            "(?i)((?:pass(?:word|wd|phrase)|pwd|secret(?:[-_]?(?:access[-_]?)?key)?|(?:access|auth|session)[-_]?token"
                    + "|authMechanismProperties|account[-_]?key|SharedAccessSignature|\\bsig)\\d?\\s{0,9}=)";

    private static final Pattern PRIVATE_KEY = Pattern.compile("(?s)(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----).*");
    private static final Pattern SETTING_TO_THE_END = Pattern.compile(NAME + "(?s:.+)");
    private static final Pattern SETTING_IN_A_SENTENCE = Pattern.compile(NAME + "\\S+?(?=['\")]?[,;:.]?(?:\\s|$))");

    /** A {@code Path} made of a URI has one slash, and Oracle's URLs have none. */
    private static final Pattern LOGIN_TO_THE_LAST_AT =
            Pattern.compile("(?s)(://|^jdbc:\\w+:(?:thin:|oci:)|:/(?=[^/]*:)).+@");

    private static final Pattern LOGIN_IN_A_SENTENCE = Pattern.compile("(//|:/(?=[^/\\s]*:))\\S*@");

    private static final int MAX_VALUE_CHARS = 160;

    /** Some drivers need half of it to say what they have tried. */
    private static final int MAX_MESSAGE_CHARS = 4000;

    private static final int CHARS_AT_EACH_END = 200;

    private Secrets() {}

    /** {@return a value that an error quotes, or its beginning and its length if it is long} */
    public static String excerpt(String value) {
        if (value.length() <= MAX_VALUE_CHARS) {
            return value;
        }
        String beginning = maskValue(value.substring(0, MAX_VALUE_CHARS));
        boolean mayEndInLogin = value.indexOf('@', MAX_VALUE_CHARS) >= 0;
        return (mayEndInLogin ? beginning.replaceFirst("(?s):.*", ":") : beginning) + "... (" + value.length()
                + " characters)";
    }

    /** {@return the message, or only its two ends if it quotes a huge input} */
    public static String shortenMessage(String message) {
        String masked = message.length() <= MAX_MESSAGE_CHARS ? message : maskMessage(message);
        if (masked.length() <= MAX_MESSAGE_CHARS) {
            return masked;
        }
        return masked.substring(0, CHARS_AT_EACH_END) + " ... (" + (masked.length() - 2 * CHARS_AT_EACH_END)
                + " more characters) ... " + masked.substring(masked.length() - CHARS_AT_EACH_END);
    }

    /** Masks one value, such as a URI or an argument, which may be malformed. Nothing tells where a password ends, so all that follows it goes too. */
    public static String maskValue(String value) {
        return LOGIN_TO_THE_LAST_AT.matcher(maskSettings(value)).replaceAll("$1***@");
    }

    /** Masks the values that a message quotes. A secret is taken to end at the next space, so prefer {@link #maskValue} before quoting. */
    public static String maskMessage(String message) {
        return LOGIN_IN_A_SENTENCE.matcher(mask(message, SETTING_IN_A_SENTENCE)).replaceAll("$1***@");
    }

    /** Does the same as {@link #maskValue}, but leaves a login before the host. */
    static String maskSettings(String value) {
        return mask(value, SETTING_TO_THE_END);
    }

    private static String mask(String text, Pattern setting) {
        String masked = PRIVATE_KEY.matcher(text).replaceAll("$1***");
        masked = setting.matcher(masked).replaceAll("$1***");
        // a password before the host may itself look like a setting, whose mask has then taken the '@'
        return masked.replaceAll("(//[^/?;:\\s]*:)(?![0-9]{1,5}[/?;,&])[^/?;@\\s]*=\\*\\*\\*", "$1***");
    }
}

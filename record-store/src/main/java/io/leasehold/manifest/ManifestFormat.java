package io.leasehold.manifest;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasehold.Fence;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.manifest.Header.Commit;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/** Turns a manifest into its stored bytes and back: lines of ASCII, an empty line, and the content. */
final class ManifestFormat {

    /** The longest key takes 1,536 bytes in a fence, and all else less than 800. */
    static final int MAX_HEADER_BYTES = 4096;

    private static final String NAME = "leasehold-manifest";
    private static final String FORMAT = "1";
    private static final String BEFORE_CHECKSUM = NAME + " " + FORMAT + "\ncrc32c ";

    /** The checksum covers all that follows its own line. */
    private static final int CHECKED_FROM = BEFORE_CHECKSUM.length() + "00000000\n".length();

    private static final int LONGEST_QUOTE = 40;
    private static final String ID = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    private static final Pattern FIRST_LINE = Pattern.compile(NAME + " (\\d{1,9})\n");
    private static final Pattern COMMIT = Pattern.compile(" (" + ID + "):(\\d+)");
    private static final Pattern HEADER = Pattern.compile(BEFORE_CHECKSUM + "(?<checksum>[0-9a-f]{8})\n"
            + "fence (?<fence>\\S+)\n"
            + "writer (?<writer>" + ID + ")\n"
            + "sequence (?<sequence>[1-9]\\d{0,18})\n"
            + "commits(?<commits>(?: " + ID + ":[1-9]\\d{0,18}){0," + Header.REMEMBERED_WRITERS + "})\n"
            + "length (?<length>\\d{1,7})\n\n");

    private ManifestFormat() {}

    static byte[] encode(Header header, byte[] content) {
        StringBuilder text = new StringBuilder(BEFORE_CHECKSUM)
                .append("00000000\nfence ")
                .append(header.fence().text())
                .append("\nwriter ")
                .append(header.writer())
                .append("\nsequence ")
                .append(header.sequence())
                .append("\ncommits");
        for (Commit commit : header.commits()) {
            text.append(' ').append(commit.writer()).append(':').append(commit.sequence());
        }
        text.append("\nlength ").append(content.length).append("\n\n");

        byte[] bytes = Arrays.copyOf(text.toString().getBytes(ISO_8859_1), text.length() + content.length);
        System.arraycopy(content, 0, bytes, text.length(), content.length);
        byte[] checksum = checksumOf(bytes).getBytes(ISO_8859_1);
        System.arraycopy(checksum, 0, bytes, BEFORE_CHECKSUM.length(), checksum.length);
        return bytes;
    }

    /** Throws {@link InvalidLeaseRecordException} for anything but a whole manifest of this format. */
    static State decode(String location, ManifestStore.Stored stored) {
        byte[] bytes = stored.bytes();
        Matcher fields = fieldsOf(location, bytes);
        int length = Integer.parseInt(fields.group("length"));
        int found = bytes.length - fields.end();
        if (found != length) {
            String how = found < length ? "truncated content of " : "content of at least ";
            throw new InvalidLeaseRecordException(
                    location, "manifest length", how + found + " bytes", length + " bytes");
        }
        String checksum = checksumOf(bytes);
        if (!checksum.equals(fields.group("checksum"))) {
            throw new InvalidLeaseRecordException(
                    location, "manifest checksum", "damaged bytes with " + checksum, fields.group("checksum"));
        }
        try {
            return new State(headerOf(fields), Arrays.copyOfRange(bytes, fields.end(), bytes.length), stored.version());
        } catch (IllegalArgumentException e) {
            throw new InvalidLeaseRecordException(
                    location, "manifest header", "that " + e.getMessage(), "a fence and numbers of 63 bits");
        }
    }

    @SuppressWarnings("JdkObsolete") // why: only hitEnd tells a truncated header from a damaged one
    private static Matcher fieldsOf(String location, byte[] bytes) {
        String head = new String(bytes, 0, Math.min(bytes.length, MAX_HEADER_BYTES), ISO_8859_1);
        Matcher first = FIRST_LINE.matcher(head);
        if (!first.lookingAt()) {
            throw new InvalidLeaseRecordException(
                    location, "manifest header", quoted(head), "the line '" + NAME + " " + FORMAT + "'");
        }
        if (!first.group(1).equals(FORMAT)) {
            throw new InvalidLeaseRecordException(
                    location,
                    "manifest format",
                    "format " + first.group(1),
                    "format " + FORMAT + " (a newer format needs a newer Leasehold)");
        }
        Matcher fields = HEADER.matcher(head);
        if (!fields.lookingAt()) {
            throw new InvalidLeaseRecordException(
                    location,
                    "manifest header",
                    fields.hitEnd() ? "a truncated header of " + head.length() + " bytes" : "a damaged line",
                    "the lines crc32c, fence, writer, sequence, commits and length, and an empty line");
        }
        return fields;
    }

    private static Header headerOf(Matcher fields) {
        List<Commit> commits = COMMIT.matcher(fields.group("commits"))
                .results()
                .map(commit -> new Commit(UUID.fromString(commit.group(1)), Long.parseLong(commit.group(2))))
                .toList();
        return new Header(
                Fence.parse(fields.group("fence")),
                UUID.fromString(fields.group("writer")),
                Long.parseLong(fields.group("sequence")),
                commits);
    }

    private static String checksumOf(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, CHECKED_FROM, bytes.length - CHECKED_FROM);
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    /** Shows the bytes that an editor hides, such as a carriage return or a byte order mark. */
    private static String quoted(String head) {
        if (head.isEmpty()) {
            return "an empty object";
        }
        StringBuilder quote = new StringBuilder("'");
        head.chars()
                .limit(LONGEST_QUOTE)
                .forEach(c -> quote.append(
                        c >= ' ' && c <= '~'
                                ? Character.toString(c)
                                : "\\x" + HexFormat.of().toHexDigits((byte) c)));
        return quote.append('\'').toString();
    }
}

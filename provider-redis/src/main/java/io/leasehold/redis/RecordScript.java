package io.leasehold.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Write;
import io.leasehold.recordstore.json.GrantText;
import io.leasehold.recordstore.json.RecordCodec;
import io.lettuce.core.codec.Base16;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Defines the Lua script that reads and writes a record, builds its calls, and reads its replies. {@link Server} sends the calls.
 *
 * <p>The script is a compare-and-set on the string {@code KEYS[1]}, which holds {@code VERSION SERVER TIME RECORD}. It takes these arguments:
 *
 * <pre>
 * ARGV  name            meaning                                              if it is empty
 *  1    expected        the version that the key must have                   the key must be absent
 *  2    version         the version to write
 *  3    server          the replication id that the client counts on         the server hides its id
 *  4    replicas        how many replicas the server must reach              check neither 3 nor 4
 *  5    record          the JSON to write                                    delete the key
 *  6    publish         PUBLISH, or SPUBLISH in a cluster
 *  7    mailbox         the channel of the waiter that gets the key          notify no mailbox
 *  8    keepsAge        "yes" to leave TIME as it is                         TIME is now
 *  9    cleanupVersion  only with KEYS[2]: the version that it must have
 * 10    head            only for an idle key: the JSON before the generation
 * 11    since           only for an idle key: a time that the server's clock had reached before the call, in microseconds
 * 12    leaseId         only for an idle key: the id of the attempt
 * last  request         the id of the request, which Server appends
 * </pre>
 *
 * <p>A read or a deletion passes arguments 1 to 7, a write 1 to 8 or 9, and the grant of an idle key all twelve.
 * For an idle key, {@code version} and {@code record} have only what follows the generation. There are three replies, which {@link Answer} reads:
 *
 * <pre>
 * written or deleted   request, reachable
 * idle key granted     request, generation, now, reachable
 * refused, or read     request, found, this, now, cleanup, the values of the further keys, reachable
 * </pre>
 */
final class RecordScript {

    /** Names the arguments. In a short call, {@code keepsAge} or {@code cleanupVersion} gets the id of the request, and is not used. */
    private static final String ARGUMENTS = """
            local key, request = KEYS[1], ARGV[#ARGV]
            local expected, version, server, replicas, record, publish, mailbox, keepsAge, cleanupVersion = unpack(ARGV)
            """;

    /**
     * Reads the key into {@code found}, and sets {@code matches} if it has the expected version. A first grant may name the cleanup's record as a second
     * key, whose version must then match too.
     */
    private static final String COMPARE_VERSIONS = """
            local found = redis.call('GET', key)
            local matches = found and string.sub(found, 1, #expected + 1) == expected .. ' ' or not found and expected == ''
            local cleanup = matches and KEYS[2] and redis.call('GET', KEYS[2]) or false
            if matches and KEYS[2] then
              matches = cleanup and string.sub(cleanup, 1, #cleanupVersion + 1) == cleanupVersion .. ' '
            end
            """;

    /** Sets {@code now} to the server's time in microseconds. */
    private static final String READ_CLOCK = """
            local time = redis.call('TIME')
            local now = string.format('%d%06d', time[1], time[2])
            """;

    /**
     * Only for {@link #grantIfIdle}: sets {@code matches} although the version differs, if all of this holds:
     *
     * <ul>
     *   <li>This server wrote the record before {@code since}, and its clock has reached {@code since}. That refuses a late or repeated request.
     *   <li>The JSON begins with {@code head}, so it has the grant's key and term. Its generation is that of the version, {@code last}.
     *   <li>The rest is exactly what {@link RecordCodec} writes for a released key, in that order of fields, with nothing more than attributes. Escapes are
     *       masked first, so that a quote in a holder's name cannot end its string. {@link GrantText#releasedIn} has the same pattern for SQL.
     *   <li>The last grant was made in this server epoch, and the last release did not give up this very attempt.
     * </ul>
     *
     * <p>If the record matches in either way, this puts the next {@code generation} into {@code version} and {@code record}, which came without one.
     */
    private static final String MATCH_IDLE_KEY = """
            local generation
            if #ARGV > 10 then
              local head, since, leaseId = ARGV[10], tonumber(ARGV[11]), ARGV[12]
              local last, writer, written, json = string.match(found or '', '^([1-9]%d*)/%S* (%S*) (%d+) (.*)')
              if last and not matches and writer == server and tonumber(written) < since and since <= tonumber(now)
                  and string.sub(json, 1, #head + #last) == head .. last then
                local released, epoch, more = string.match((string.gsub(string.sub(json, #head + #last + 1), '\\\\.', '_')),
                  '^","leaseId":"","holder":"[^"]*","ttlMs":%d+,"beat":"%d+","acquiredAtMs":%d+,"expiresAtMs":%d+'
                  .. ',"lastReleased":"(%x+)","incarnation":"(%x+)"(.*)}$')
                local attributes = more and string.match(more, '^,"attributes":{(.*)}$')
                matches = epoch == server and released ~= leaseId
                  and (more == '' or attributes and string.gsub(attributes .. ',', '"[^"]*":"[^"]*",', '') == '')
              end
              matches = matches and last and tonumber(last) < 9e15 -- above that, Lua cannot count
              if matches then
                generation = string.format('%.0f', last + 1)
                version, record = generation .. version, head .. generation .. record
              end
            end
            """;

    /**
     * Sets {@code this} to the server's replication id, and {@code reachable} to the number of online replicas with a lag of at most a second. A replica
     * answers with an error. If the server hides INFO, the id stays empty. A matching write that names no {@code replicas}, such as a heartbeat, skips this.
     */
    private static final String IDENTIFY_SERVER = """
            local this, reachable = '', 0
            if not matches or replicas ~= '' then
              local info = redis.pcall('INFO', 'replication')
              if type(info) == 'string' then
                if string.find(info, 'role:slave', 1, true) then return redis.error_reply('READONLY this is a replica') end
                local at = string.find(info, 'master_replid:', 1, true)
                this = at and string.sub(info, at + 14, at + 53) or ''
                if not string.find(info, 'connected_slaves:0', 1, true) then
                  reachable = select(2, string.gsub(info, 'state=online,offset=%d+,lag=[01][\\r,]', ''))
                end
              end
            end
            """;

    /**
     * Deletes the key, or writes and publishes the record, and returns. If the call names {@code replicas}, the server must also be the expected one and reach
     * that many: a server that has taken over may have missed grants, and one that has lost its replicas may have been replaced. Publishing uses
     * {@code pcall}, so that a user who may not publish can still write.
     */
    private static final String DELETE_OR_WRITE = """
            if matches and (replicas == '' or (this == server and reachable >= tonumber(replicas))) then
              if record == '' then
                redis.call('DEL', key)
                return {request, 0}
              end
              if keepsAge == 'yes' and found then
                local writer, written = string.match(found, '^%S+ (%S*) (%d+) ')
                if writer == server then now = written end
              end
              local value = version .. ' ' .. server .. ' ' .. now .. ' ' .. record
              redis.call('SET', key, value)
              redis.pcall(publish, key, value)
              if mailbox ~= '' then redis.pcall('PUBLISH', mailbox, key .. '\\n' .. value) end
              return generation and {request, generation, now, reachable} or {request, reachable}
            end
            """;

    /** Nothing was changed. Answers what the key has, so that the client can decide again without a read. A read may name further keys. */
    private static final String REFUSE = """
            local reply = {request, found, this, now, cleanup}
            if expected == '?' then
              for i = 2, #KEYS do reply[#reply + 1] = redis.call('GET', KEYS[i]) end
            end
            reply[#reply + 1] = reachable
            return reply
            """;

    /** The whole script. {@link Permissions} looks up its lines by the number in a server's error. */
    static final String SOURCE =
            ARGUMENTS + COMPARE_VERSIONS + READ_CLOCK + MATCH_IDLE_KEY + IDENTIFY_SERVER + DELETE_OR_WRITE + REFUSE;

    static final String DIGEST = Base16.digest(SOURCE.getBytes(UTF_8));

    /** A second script, for batches: deletes each {@code KEYS[i]} that has the version {@code ARGV[i]}. */
    static final String DELETIONS = """
            for i, key in ipairs(KEYS) do
              local found = redis.pcall('GET', key)
              if type(found) == 'string' and string.sub(found, 1, #ARGV[i] + 1) == ARGV[i] .. ' ' then redis.call('DEL', key) end
            end
            return {ARGV[#ARGV]}
            """;

    /** No record has this version, and an absent key does not match it either. */
    private static final String NO_VERSION = "?";

    private static final String UNSET = "";

    private RecordScript() {}

    /** Reads a key. The call expects a version that never matches, so the script refuses it and answers what the key has. */
    static Call read(String name) {
        return withoutRecord(name, NO_VERSION);
    }

    /** Reads several keys, which one server must have. */
    static Call read(List<String> names) {
        return new Call(names, read(names.get(0)).arguments(), /* byDigest= */ true, /* isHeartbeat= */ false);
    }

    /** Deletes a key if it has the expected version. */
    static Call delete(String name, Version expected) {
        return withoutRecord(name, expected.text());
    }

    private static Call withoutRecord(String name, String expected) {
        return Call.of(name, List.of(expected, UNSET, UNSET, UNSET, UNSET, UNSET, UNSET));
    }

    /**
     * Writes a record as the version {@code next}, if the key has the expected one.
     *
     * @param server the replication id that is stored with the record
     * @param replicas how many the server must reach. If it is empty, the script checks neither them nor the server's id
     */
    static Call write(String name, Write write, Version next, String server, OptionalInt replicas, boolean isCluster) {
        LeaseRecord record = write.record();
        List<Object> arguments = List.of(
                write.expected().text(),
                next.text(),
                server,
                replicas.isPresent() ? Integer.toString(replicas.getAsInt()) : UNSET,
                RecordCodec.encode(record),
                publish(isCluster),
                record.mailbox(),
                write.expected().keepsAge(record) ? "yes" : UNSET);
        return new Call(List.of(name), arguments, /* byDigest= */ true, write.isHeartbeat());
    }

    /**
     * Grants a key with its next generation, if it {@linkplain #MATCH_IDLE_KEY is idle} or still has the known version.
     *
     * @param known the version that this client saw last. It counts only if it has the generation before that of the grant
     * @param versionEnd what follows the generation in the new version
     * @param since a time that the server's clock has reached, in microseconds
     * @param replicas how many the server must reach
     */
    static Call grantIfIdle(
            String name,
            LeaseRecord grant,
            Version known,
            String versionEnd,
            long since,
            int replicas,
            boolean isCluster) {
        GrantText text = GrantText.of(grant);
        List<Object> arguments = List.of(
                known.text().startsWith((grant.generation() - 1) + "/") ? known.text() : NO_VERSION,
                versionEnd,
                grant.incarnation(),
                Integer.toString(replicas),
                text.rest(),
                publish(isCluster),
                UNSET, // mailbox
                UNSET, // keepsAge
                UNSET, // cleanupVersion
                text.head(),
                Long.toString(since),
                grant.leaseId().orElseThrow().toString());
        return Call.of(name, arguments);
    }

    private static String publish(boolean isCluster) {
        return isCluster ? "SPUBLISH" : "PUBLISH";
    }

    /**
     * One run of the script.
     *
     * @param names in Redis: of the record, and perhaps of one more that the script compares, or of more that it reads
     * @param arguments texts and bytes, without the id of the request
     * @param byDigest whether to name the script by its digest. A server knows that if it has run the script before
     * @param isHeartbeat whether it may go into a connection that leads nowhere without harm
     */
    record Call(List<String> names, List<Object> arguments, boolean byDigest, boolean isHeartbeat) {

        private static Call of(String name, List<Object> arguments) {
            return new Call(List.of(name), arguments, /* byDigest= */ true, /* isHeartbeat= */ false);
        }

        /** The same write, if a second record has that version. */
        Call comparing(String other, String version) {
            List<Object> all = new ArrayList<>(arguments);
            all.add(version);
            return new Call(List.of(names.get(0), other), all, byDigest, isHeartbeat);
        }

        /** The same call, for a server that does not know the script yet. */
        Call withSource() {
            return new Call(names, arguments, /* byDigest= */ false, isHeartbeat);
        }
    }

    /**
     * What the script answers behind the id of the request.
     *
     * @param isWritten whether the record was written; then nothing else is told but the replicas, and a generation with its time
     * @param generation that the script has counted for an idle key; else 0
     * @param found the value of the key; null if there is none
     * @param cleanup the value of the second key, if the script has read it; else null
     * @param values of all keys of a read, with null for a key that has none
     * @param server which server this is; empty if it does not tell
     * @param micros its clock
     * @param replicas that it can reach; zero after a write that is no grant
     * @param arrived how many replicas have the grant
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Answer(
            boolean isWritten,
            long generation,
            byte @Nullable [] found,
            byte @Nullable [] cleanup,
            List<byte @Nullable []> values,
            String server,
            long micros,
            int replicas,
            int arrived) {

        /** Tells the three replies apart by their length. */
        static Answer of(List<Object> parts, int arrived) {
            int replicas = ((Long) parts.get(parts.size() - 1)).intValue();
            return switch (parts.size()) {
                case 1 -> written(0, 0, replicas, arrived);
                case 3 -> written(number(parts.get(0)), number(parts.get(1)), replicas, arrived);
                default -> refused(parts, replicas, arrived);
            };
        }

        /** Returns this answer with the count of the WAIT that has followed the write. */
        Answer confirmedBy(int arrived) {
            return new Answer(isWritten, generation, found, cleanup, values, server, micros, replicas, arrived);
        }

        private static Answer written(long generation, long micros, int replicas, int arrived) {
            return new Answer(true, generation, null, null, List.of(), "", micros, replicas, arrived);
        }

        private static Answer refused(List<Object> parts, int replicas, int arrived) {
            byte[] found = (byte[]) parts.get(0);
            String server = new String((byte[]) parts.get(1), US_ASCII);
            long micros = number(parts.get(2));
            byte[] cleanup = (byte[]) parts.get(3);
            List<byte @Nullable []> values = new ArrayList<>();
            values.add(found);
            parts.subList(4, parts.size() - 1).forEach(value -> values.add((byte[]) value));
            return new Answer(false, 0, found, cleanup, values, server, micros, replicas, arrived);
        }

        private static long number(Object digits) {
            return Long.parseLong(new String((byte[]) digits, US_ASCII));
        }
    }
}

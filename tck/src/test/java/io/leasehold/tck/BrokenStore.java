package io.leasehold.tck;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Answers;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.spi.Deadline;
import io.leasehold.tck.MemoryStore.Row;
import io.leasehold.tck.MemoryStore.Server;
import io.leasehold.tck.MemoryStore.Watcher;
import io.leasehold.tck.internal.harness.Unchecked;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Stores with one mistake each, as authors make them. */
enum BrokenStore {
    RETURNS_NULL_FOR_AN_UNKNOWN_KEY("S1", "returned null") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                @SuppressWarnings("NullAway") // on purpose
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    Optional<Stored> found = super.read(key, timeout);
                    return found.isEmpty() ? null : found;
                }
            };
        }
    },
    READS_FROM_A_LATE_REPLICA("S1", "that a client reads") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                private final Map<String, Stored> replica = new ConcurrentHashMap<>();
                private final AtomicInteger reads = new AtomicInteger();

                @Override
                Version put(String key, LeaseRecord record) {
                    find(key).ifPresent(before -> replica.put(key, before));
                    return super.put(key, record);
                }

                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    boolean asksReplica = reads.incrementAndGet() % 3 == 0 && replica.containsKey(key);
                    return asksReplica ? Optional.ofNullable(replica.get(key)) : super.read(key, timeout);
                }
            };
        }
    },
    SHOWS_THE_WRITES_OF_OTHERS_ONE_READ_LATE("S1", "Reads must be linearizable") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                private final Map<String, Optional<Stored>> cache = new ConcurrentHashMap<>();

                @Override
                Version put(String key, LeaseRecord record) {
                    Version written = super.put(key, record);
                    cache.put(key, find(key));
                    return written;
                }

                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    Optional<Stored> now = super.read(key, timeout);
                    return Objects.requireNonNullElse(cache.put(key, now), now);
                }
            };
        }
    },
    RARELY_REPORTS_A_WRITE_THAT_IT_DROPS("S3", "two writes that both count up to") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                private final AtomicInteger writes = new AtomicInteger();

                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    return writes.incrementAndGet() % 1_200 == 0
                            ? Written.as(expected)
                            : super.compareAndSet(key, expected, record, timeout);
                }
            };
        }
    },
    HAS_A_HUNDRED_STREAMS("S8", "each of 300 watches") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                private final AtomicInteger streams = new AtomicInteger();

                @Override
                public Watch watch(String key, Changes changes) {
                    return streams.incrementAndGet() > 100 ? () -> {} : super.watch(key, changes);
                }
            };
        }
    },
    RETURNS_THE_NEXT_VERSION("S2", "and then refused a write that expects it") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                Version put(String key, LeaseRecord record) {
                    return Version.of(super.put(key, record).number() + 1);
                }
            };
        }
    },
    FIRST_WRITE_REPLACES_WHAT_IS_THERE("S2", "must refuse a write that expects no record") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    return expected.equals(Version.ABSENT)
                            ? server.ask(timeout, () -> Written.as(put(key, record)))
                            : super.compareAndSet(key, expected, record, timeout);
                }
            };
        }
    },
    COMPARES_ONLY_WHETHER_THERE_IS_A_RECORD("S2", "must refuse a write that expects version") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    return server.ask(
                            timeout,
                            () -> find(key).isPresent() != expected.equals(Version.ABSENT)
                                    ? Written.as(put(key, record))
                                    : Written.REFUSED);
                }
            };
        }
    },
    THROWS_INSTEAD_OF_REFUSING("S2", "failed: java.lang.IllegalStateException: wrong last sequence") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    Written answer = super.compareAndSet(key, expected, record, timeout);
                    if (answer.version().isEmpty()) {
                        throw new IllegalStateException("wrong last sequence");
                    }
                    return answer;
                }
            };
        }
    },
    COMPARES_AND_THEN_WRITES("S3", "applied two writes that both expect version") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    Version now = read(key, timeout).map(Stored::version).orElse(Version.ABSENT);
                    Thread.yield();
                    return now.equals(expected)
                            ? server.ask(timeout, () -> Written.as(put(key, record)))
                            : Written.REFUSED;
                }
            };
        }
    },
    VERSION_IS_A_HASH_OF_THE_RECORD("S4", "the earlier write that also got version") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                long newVersion(LeaseRecord record) {
                    return record.hashCode();
                }
            };
        }
    },
    DELETES_FREE_RECORDS("S4", "and then refused a write that expects it") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                Version put(String key, LeaseRecord record) {
                    Version version = super.put(key, record);
                    if (record.equals(LeaseRecord.neverUsed(key))) {
                        server.rows.remove(name(key));
                    }
                    return version;
                }
            };
        }
    },
    RECORDS_EXPIRE("S5", "No record may expire") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, LeaseClock.system()) {
                @Override
                Optional<Stored> find(String key) {
                    return super.find(key)
                            .filter(found ->
                                    found.age().compareTo(found.record().ttl()) < 0);
                }
            };
        }
    },
    CUTS_LONG_TEXTS("S6", "the record that the store gives back") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return keeping(
                    server,
                    clock,
                    record -> record.toBuilder()
                            .process(record.process()
                                    .map(text -> text.substring(0, Math.min(text.length(), 255)))
                                    .orElse(""))
                            .build());
        }
    },
    LOSES_A_FIELD("S6", "the record that the store gives back") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return keeping(
                    server, clock, record -> record.toBuilder().incarnation("").build());
        }
    },
    KEEPS_LATIN_LETTERS_ONLY("S6", "the record that the store gives back") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return keeping(
                    server,
                    clock,
                    record -> record.holder()
                            .map(holder -> record.toBuilder()
                                    .holder(HolderId.of(new String(holder.text().getBytes(ISO_8859_1), ISO_8859_1)))
                                    .build())
                            .orElse(record));
        }
    },
    IGNORES_CASE("S6", "Does another key share its record?") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return naming(server, clock, text -> text.toLowerCase(Locale.ROOT));
        }
    },
    TRIMS_SPACES("S6", "Does another key share its record?") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return naming(server, clock, String::strip);
        }
    },
    AGE_SINCE_THE_FIRST_WRITE("S7", "the age that the store says of a record") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                private final Map<String, Row> first = new ConcurrentHashMap<>();

                @Override
                Duration age(Row row) {
                    return super.age(first.computeIfAbsent(row.record().key(), key -> row));
                }

                @Override
                Version put(String key, LeaseRecord record) {
                    Version version = super.put(key, record);
                    Stored unused = find(key).orElseThrow();
                    return version;
                }
            };
        }
    },
    AGE_IN_MICROSECONDS("S7", "the age that the store says of a record") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                Duration age(Row row) {
                    return super.age(row).multipliedBy(1_000);
                }
            };
        }
    },
    WATCH_SAYS_NOTHING_WHEN_IT_BEGINS("S8", "tells of the beginning of a watch") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Watch watch(String key, Changes changes) {
                    Watcher watcher = new Watcher(key, this, changes);
                    server.watchers.add(watcher);
                    return () -> server.watchers.remove(watcher);
                }
            };
        }
    },
    WATCH_TELLS_ONE_WRITE("S8", "tells of write no. 2 of another client") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                void tell(Watcher watcher, Row row) {
                    super.tell(watcher, row);
                    server.watchers.remove(watcher);
                }
            };
        }
    },
    WATCH_TELLS_OWN_WRITES_ONLY("S8", "tells of write no. 1 of another client") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                void tell(Watcher watcher, Row row) {
                    if (watcher.client() == this) {
                        super.tell(watcher, row);
                    }
                }
            };
        }
    },
    WATCH_TELLS_THE_RECORD_BEFORE("S8", "that a watch tells with version") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                private final Map<String, LeaseRecord> before = new ConcurrentHashMap<>();

                @Override
                void tell(Watcher watcher, Row row) {
                    LeaseRecord late = before.getOrDefault(watcher.key(), row.record());
                    before.put(watcher.key(), row.record());
                    super.tell(watcher, new Row(late, row.version(), row.writtenAt()));
                }
            };
        }
    },
    LISTS_ONE_PAGE("S9", "are not listed") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public List<String> keys(String prefix, Duration timeout) {
                    return super.keys(prefix, timeout).stream().limit(1_000).toList();
                }
            };
        }
    },
    PREFIX_IS_A_PATTERN("S9", "the keys that the store lists") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public List<String> keys(String prefix, Duration timeout) {
                    return super.keys("", timeout).stream()
                            .filter(key -> key.matches(prefix.replace('_', '.') + ".*"))
                            .toList();
                }
            };
        }
    },
    ANSWERS_ONLY_WHAT_IT_FINDS("S10", "got no answer") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers) {
                    keys.forEach(key -> find(key).ifPresent(found -> answers.answered(key, Optional.of(found))));
                }
            };
        }
    },
    IGNORES_TIMEOUTS("S11", "ends in time") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    return super.read(key, Duration.ofMinutes(1));
                }
            };
        }
    },
    CALLS_A_LOST_ANSWER_UNAVAILABLE("S11", "although the store says: io.leasehold.LeaseUnavailableException") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    try {
                        return super.compareAndSet(key, expected, record, timeout);
                    } catch (TimeoutException e) {
                        throw new LeaseUnavailableException("no answer", e);
                    }
                }
            };
        }
    },
    REPEATS_WRITES("S11", "although the store says: the write was refused") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    try {
                        return super.compareAndSet(key, expected, record, timeout.dividedBy(20));
                    } catch (TimeoutException e) {
                        return super.compareAndSet(key, expected, record, timeout);
                    }
                }
            };
        }
    },
    LEAVES_A_THREAD("S12", "the threads that are left after ten stores were closed") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            Thread poller = new Thread(() -> Unchecked.call(() -> {
                FOR_EVER.await();
                return true;
            }));
            poller.setDaemon(true);
            poller.start();
            return new MemoryStore(server, clock);
        }
    },
    COUNTS_VERSIONS_ANEW_AFTER_A_DELETION("S13", "which earlier life of the key had version") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                long newVersion(LeaseRecord record) {
                    return find(record.key())
                                    .map(before -> before.version().number())
                                    .orElse(0L)
                            + 1;
                }
            };
        }
    },
    CREATES_WITHOUT_THE_CLEANUP("S14", "created on an old record of the cleanup") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout)
                        throws Exception {
                    return compareAndSet(key, Version.ABSENT, record, timeout);
                }
            };
        }
    },
    STOPS_AT_A_CHANGED_RECORD("S15", "the records that stay after deleteAll") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
                    for (Map.Entry<String, Version> record : new TreeMap<>(expected).entrySet()) {
                        if (!delete(record.getKey(), record.getValue(), timeout)) {
                            return;
                        }
                    }
                }
            };
        }
    },
    HAS_ONE_DEADLINE_FOR_ALL_PAGES("S16", "longer than the timeout of a page failed") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return scanning(server, clock, (keys, timeout) -> {
                Deadline deadline = new Deadline(timeout, LeaseClock.system());
                Iterator<List<String>> pages = Stream.of(keys.subList(0, 1_000), keys.subList(1_000, keys.size()))
                        .iterator();
                return new Pages<String>(() -> {
                            Duration unused = deadline.required("reading a page");
                            return pages.hasNext() ? Optional.of(pages.next()) : Optional.empty();
                        })
                        .stream();
            });
        }
    },
    ENDS_A_SCAN_SILENTLY_AT_ITS_TIMEOUT("S16", "how many keys scanKeys gives") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return scanning(server, clock, (keys, timeout) -> {
                Deadline deadline = new Deadline(timeout, clock);
                return keys.stream().takeWhile(key -> !deadline.isOver());
            });
        }
    },
    TAKES_A_RESERVED_KEY_FOR_IDLE("S17", "whose record is reserved") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new IdleKeysStore(server, clock) {
                @Override
                boolean fits(LeaseRecord record, LeaseRecord grant) {
                    return super.fits(record.toBuilder().unreserved().build(), grant);
                }
            };
        }
    },
    DELETES_WHATEVER_IS_THERE("S13", "deletes a record that has another version than expected") {
        @Override
        MemoryStore open(Server server, LeaseClock clock) {
            return new MemoryStore(server, clock) {
                @Override
                public boolean delete(String key, Version expected, Duration timeout) throws Exception {
                    return server.ask(timeout, () -> server.rows.remove(name(key)) != null);
                }
            };
        }
    };

    private static final CountDownLatch FOR_EVER = new CountDownLatch(1);

    final String rule;
    final String message;

    /** The rule that must catch it, and a part of the message that names the mistake. */
    BrokenStore(String rule, String message) {
        this.rule = rule;
        this.message = message;
    }

    abstract MemoryStore open(Server server, LeaseClock clock);

    private static MemoryStore keeping(Server server, LeaseClock clock, UnaryOperator<LeaseRecord> change) {
        return new MemoryStore(server, clock) {
            @Override
            LeaseRecord kept(LeaseRecord record) {
                return change.apply(record);
            }
        };
    }

    private static MemoryStore scanning(
            Server server, LeaseClock clock, BiFunction<List<String>, Duration, Stream<String>> scan) {
        return new MemoryStore(server, clock) {
            @Override
            public Stream<String> scanKeys(
                    String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless) {
                Duration timeout = timeouts.get();
                return scan.apply(keys(prefix, timeout), timeout);
            }
        };
    }

    private static MemoryStore naming(Server server, LeaseClock clock, UnaryOperator<String> change) {
        return new MemoryStore(server, clock) {
            @Override
            String name(String key) {
                return change.apply(key);
            }
        };
    }
}

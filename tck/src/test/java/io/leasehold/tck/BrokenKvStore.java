package io.leasehold.tck;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.internal.harness.Duty;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.text.Normalizer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Stores with the ordinary mistakes of their authors, over a real network. None of them pauses to make its mistake easier to see. */
enum BrokenKvStore implements Broken {
    CHECKS_AND_THEN_CREATES(Duty.ATOMIC_WRITE, "s18|s3_everyKind") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    if (!expected.equals(Version.ABSENT)) {
                        return super.compareAndSet(key, expected, record, timeout);
                    }
                    return read(key, timeout).isPresent() ? Written.REFUSED : put(key, KvServer.ANY, record, timeout);
                }
            };
        }
    },

    CHECKS_AND_THEN_WRITES(Duty.ATOMIC_WRITE, "s18|s3_everyKind") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    Version present = read(key, timeout).map(Stored::version).orElse(Version.ABSENT);
                    return present.equals(expected) ? put(key, KvServer.ANY, record, timeout) : Written.REFUSED;
                }
            };
        }
    },

    CHECKS_AND_THEN_DELETES(Duty.ATOMIC_DELETE, "s18|s13_aDeletion") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public boolean delete(String key, Version expected, Duration timeout) throws Exception {
                    return read(key, timeout).map(Stored::version).equals(Optional.of(expected))
                            && remove(key, KvServer.ANY, timeout);
                }
            };
        }
    },

    CHECKS_AND_THEN_DELETES_MANY(Duty.ATOMIC_DELETE, "s18|s13_aDeletion") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
                    for (Map.Entry<String, Version> one : expected.entrySet()) {
                        if (read(one.getKey(), timeout).map(Stored::version).equals(Optional.of(one.getValue()))) {
                            boolean unused = remove(one.getKey(), KvServer.ANY, timeout);
                        }
                    }
                }
            };
        }
    },

    READS_THE_VERSION_BACK(Duty.OWN_VERSION, "s18|s4_racing") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    return super.compareAndSet(key, expected, record, timeout)
                                    .version()
                                    .isPresent()
                            ? Written.as(read(key, timeout).orElseThrow().version())
                            : Written.REFUSED;
                }
            };
        }
    },

    READS_BACK_WHETHER_IT_WON(Duty.TRUE_REFUSAL, "s18") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                        throws Exception {
                    Written unused = super.compareAndSet(key, expected, record, timeout);
                    return read(key, timeout)
                            .filter(found -> found.record().equals(record))
                            .map(found -> Written.as(found.version()))
                            .orElse(Written.REFUSED);
                }
            };
        }
    },

    READS_THE_VALUE_AND_THEN_THE_VERSION(Duty.ATOMIC_READ, "s18|s4_racing|s3_noSuccess") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    Optional<LeaseRecord> value = super.read(key, timeout).map(Stored::record);
                    return super.read(key, timeout)
                            .flatMap(later -> value.map(record -> new Stored(record, later.version())));
                }
            };
        }
    },

    CONCURRENT_READS_SHARE_A_REQUEST(Duty.FRESH_READ, "s18|s1_concurrent|r8_5_anInspect") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                private final Map<String, Future<Optional<Stored>>> underWay = new ConcurrentHashMap<>();

                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    FutureTask<Optional<Stored>> own = new FutureTask<>(() -> super.read(key, timeout));
                    Future<Optional<Stored>> shared = underWay.putIfAbsent(key, own);
                    if (shared != null) {
                        return shared.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
                    }
                    own.run();
                    underWay.remove(key, own);
                    return own.get();
                }
            };
        }
    },

    IGNORES_ACCENTS("ignores case, accents or spaces", "s6") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                String name(String key) {
                    return super.name(
                            Normalizer.normalize(key, Normalizer.Form.NFD).replaceAll("\\p{M}", ""));
                }
            };
        }
    },

    EACH_PAGE_SKIPS_A_KEY("each further page begins a key too late", "s9") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> page(String prefix, int offset, Duration timeout) throws Exception {
                    return super.page(prefix, offset + offset / KvServer.PAGE, timeout);
                }
            };
        }
    },

    A_FAILED_PAGE_ENDS_THE_LIST(Duty.FAILED_READ, "s19_aLostPage") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> page(String prefix, int offset, Duration timeout) throws Exception {
                    try {
                        return super.page(prefix, offset, timeout);
                    } catch (IOException e) {
                        if (offset == 0) {
                            throw e;
                        }
                        return List.of();
                    }
                }
            };
        }
    },

    KEYS_IGNORES_ITS_TIMEOUT(Duty.TIMEOUT, "s11_every|s19_noAnswer|r1_2_every") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> page(String prefix, int offset, Duration timeout) throws Exception {
                    return super.page(prefix, offset, Duration.ofSeconds(30));
                }
            };
        }
    },

    DELETE_IGNORES_ITS_TIMEOUT(Duty.TIMEOUT, "s11_every") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public boolean delete(String key, Version expected, Duration timeout) throws Exception {
                    return super.delete(key, expected, Duration.ofSeconds(5));
                }
            };
        }
    },

    A_FAILED_READ_IS_NO_RECORD(Duty.FAILED_READ, "s19_aResetMakesNoRead|r10_10|r10_16_aLostAnswerHides") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    try {
                        return super.read(key, timeout);
                    } catch (IOException e) {
                        return Optional.empty();
                    }
                }
            };
        }
    },

    A_LATE_READ_IS_NO_RECORD(Duty.FAILED_READ, "s11_every") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    try {
                        return super.read(key, timeout);
                    } catch (TimeoutException e) {
                        return Optional.empty();
                    }
                }
            };
        }
    },

    A_RESET_IS_UNAVAILABLE(Duty.TRUE_UNAVAILABLE, "s19_aResetMakesNoRead") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> ask(String request, Duration timeout) throws Exception {
                    try {
                        return super.ask(request, timeout);
                    } catch (IOException e) {
                        throw new LeaseUnavailableException("the server cannot be reached", e);
                    }
                }
            };
        }
    },

    THE_DRIVER_REPEATS_REQUESTS(Duty.TRUE_REFUSAL, "s19_aResetMakesNoRead") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> ask(String request, Duration timeout) throws Exception {
                    try {
                        return super.ask(request, timeout);
                    } catch (IOException e) {
                        return super.ask(request, timeout);
                    }
                }
            };
        }
    },

    THE_DRIVER_REPEATS_ON_A_STALE_CONNECTION(Duty.TRUE_REFUSAL, "s19_aClosed") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> ask(String request, Duration timeout) throws Exception {
                    try {
                        return super.ask(request, timeout);
                    } catch (EOFException e) {
                        return super.ask(request, timeout);
                    }
                }
            };
        }
    },

    DEAD_CONNECTIONS_STAY_IN_THE_POOL(Duty.RECONNECT, "s19_aResetMakesNoRead|r10_12") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                void discard(KvServer.Line failed) {
                    idle.addFirst(failed);
                }
            };
        }
    },

    GOES_ON_AFTER_AN_INTERRUPT(Duty.INTERRUPT, "s21") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                public Optional<Stored> read(String key, Duration timeout) throws Exception {
                    try {
                        return super.read(key, timeout);
                    } catch (InterruptedException e) {
                        return read(key, timeout);
                    }
                }
            };
        }
    },

    AN_INTERRUPT_BECOMES_AN_IO_EXCEPTION(Duty.INTERRUPT, "s21") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                List<String> ask(String request, Duration timeout) throws Exception {
                    try {
                        return super.ask(request, timeout);
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                }
            };
        }
    },

    THE_WATCH_ENDS_WITH_ITS_CONNECTION(Duty.MISSED_WRITES, "s20") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                boolean watchesAgain(IOException failure, int earlierTries) {
                    return false;
                }
            };
        }
    },

    THE_WATCH_CONNECTS_AGAIN_SILENTLY(Duty.MISSED_WRITES, "s20|r9_6") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                boolean firesWhenConnected(int earlierTries) {
                    return earlierTries == 0;
                }
            };
        }
    },

    THE_WATCH_ENDS_WITH_ITS_STREAM("watch did not fire", "s20") {
        @Override
        KvStore open(InetSocketAddress server) {
            return new KvStore(server) {
                @Override
                boolean watchesAgain(IOException failure, int earlierTries) {
                    return !(failure instanceof EOFException);
                }
            };
        }
    };

    /** Part of the failure's message. */
    final String message;

    /** How the names of the tests begin that must catch it, each by itself. The first needs no luck; races are among the others. */
    private final String tests;

    BrokenKvStore(Duty duty, String tests) {
        this(duty.explain(""), tests);
    }

    BrokenKvStore(String message, String tests) {
        this.message = message;
        this.tests = tests;
    }

    abstract KvStore open(InetSocketAddress server);

    List<String> tests() {
        return List.of(tests.split("\\|", -1));
    }

    @Override
    public LeaseProviderFixture fixture() {
        return KvFixture.of(this::open);
    }
}

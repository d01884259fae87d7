package io.leasehold.micrometer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** All alerts and the dashboard, with the labels that the usual setups of Prometheus add. */
@Tag("servers")
@Tag("slow")
class AlertLabelsTest {

    private static final String[] EVENTS = {"LeaseLost", "LeaseHeldTooLong", "LateWriteRefused"};
    private static final String LEADER = "leasehold_leader{lease_key='k'}";

    enum Setup {
        FIXED_HOSTS("job='GROUP', instance='GROUP-INDEX:9702'"),
        HELM_CHART("job='kubernetes-pods', namespace='GROUP', app='shop', instance='GROUP-INDEX-RELEASE:9702',"
                + " pod='shop-INDEX', node='node-INDEX-RELEASE', topology_kubernetes_io_zone='zone-INDEX',"
                + " statefulset_kubernetes_io_pod_name='shop-INDEX', apps_kubernetes_io_pod_index='INDEX',"
                + " pod_template_hash='RELEASE', controller_revision_hash='RELEASE',"
                + " app_kubernetes_io_version='RELEASE', helm_sh_chart='shop-RELEASE'"),
        OPERATOR("job='shop', namespace='GROUP', service='shop', endpoint='health', container='shop',"
                + " instance='GROUP-INDEX-RELEASE:9702', pod='shop-INDEX-RELEASE'");

        private final String labels;

        Setup(String labels) {
            this.labels = labels;
        }

        String target(String group, int index, int release) {
            return labels.replace("GROUP", group).replace("INDEX", "" + index).replace("RELEASE", "" + release);
        }

        String target(int index) {
            return target("prod", index, 1);
        }
    }

    private final AlertScenario scenario = new AlertScenario();

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void aRollingUpdateIsQuietAlthoughEachStepChangesTheLeader(Setup setup) throws Exception {
        update(setup, 0, "1x19", 21, "0 0 0 1x66", "7x9 stale 7x7 8", "1 2 2 3x66");
        update(setup, 1, "0x19 1 1", 23, "0x67", "7x19 8 8", "1 2x66");
        update(setup, 2, "0x21 1 1", 25, "0x65", "7x19 8 8 9 9", "1x65");
        scenario.series(setup.target(1), "leasehold_raft_follower_silence_seconds{member='n1'}", "_x20 45 0 stale");
        scenario.quiet(0, 90).run(directory);
    }

    private void update(
            Setup setup, int index, String led, int backAt, String leads, String oldChanges, String changes) {
        replace(setup, index, LEADER, led, backAt, leads);
        replace(setup, index, "leasehold_raft_leading", led, backAt, leads);
        replace(setup, index, "leasehold_raft_leader_changes_total", oldChanges, backAt, changes);
    }

    private void replace(Setup setup, int index, String metric, String before, int backAt, String after) {
        if (setup == Setup.FIXED_HOSTS) {
            scenario.series(setup.target(index), metric, before + " stale " + after);
        } else {
            scenario.series(setup.target(index), metric, before + " stale")
                    .series(setup.target("prod", index, 2), metric, "_x" + backAt + " " + after);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aGroupWithoutALeaderFiresOnceBesideAHealthyOne(Setup setup) throws Exception {
        healthyNeighbour(setup);
        for (int i = 0; i < 3; i++) {
            String leads = i == 0 ? "1x9 0x9 1x9" : "0x29";
            scenario.series(setup.target(i), LEADER, leads)
                    .series(setup.target(i), "leasehold_raft_leading", leads + " stale")
                    .series(setup.target(i), "leasehold_raft_ready", "1x9 0x9 1x9 stale");
        }
        scenario.quiet(0, 10)
                .fires(12, 19, "NobodyLeads", "RaftHasNoLeader")
                .gives(15, "count(ALERTS{job='prod'} or ALERTS{namespace='prod'})", 2)
                .quiet(20, 30)
                .fires(31, 60, "RaftHasNoLeader")
                .run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void failedScrapesOfALeaderAreQuiet(Setup setup) throws Exception {
        scenario.series(setup.target(0), LEADER, "1x9 stale _ 1x20")
                .series(setup.target(1), LEADER, "0x30")
                .series(setup.target(0), "leasehold_raft_leading", "1x9 stale _x10 1x10")
                .series(setup.target(1), "leasehold_raft_leading", "0x30")
                .series(setup.target(1), "leasehold_raft_ready", "1x30")
                .quiet(0, 30)
                .run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void anEventLongAfterARestartFires(Setup setup) throws Exception {
        events(setup.target(0), "1x19 0 1x50", "_ 1x18 stale _x19 1x30");
        scenario.fires(1, 10, EVENTS)
                .quiet(12, 39)
                .fires(40, 48, EVENTS)
                .quiet(51, 70)
                .run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void anEventSoonAfterARestartFires(Setup setup) throws Exception {
        events(setup.target(0), "1x19 0 1x30", "_ 1x18 stale _ 1x30");
        scenario.quiet(12, 21).fires(22, 30, EVENTS).quiet(33, 50).run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void anEventBeforeTheFirstScrapeAfterARestartFires(Setup setup) throws Exception {
        events(setup.target(0), "1x50", "_ 1x49");
        scenario.series(setup.target(0), "process_start_time_seconds", "0x19 1190x30")
                .quiet(12, 19)
                .fires(20, 29, EVENTS)
                .quiet(31, 50)
                .run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void anEventOfAReplacedInstanceFires(Setup setup) throws Exception {
        events(setup.target(0), "1x19 stale", "_ 1x18 stale");
        events(setup.target("prod", 1, 2), "_x20 1x30", "_x20 1x30");
        scenario.quiet(12, 19).fires(20, 29, EVENTS).quiet(31, 50).run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void failedScrapesRepeatNoEventAndHideNone(Setup setup) throws Exception {
        events(setup.target(0), "1x14 0 1x3 0x19 1x19 0x19 1x19", "_ 1x13 stale 1x3 stale _x19 1x19 stale _x19 2x19");
        scenario.quiet(12, 79).fires(80, 89, EVENTS).quiet(91, 99).run(directory);
    }

    private void events(String target, String up, String counts) {
        String tags = "{application='shop', lease_key='k'";
        scenario.series(target, "up", up).series(target, "leasehold_gate_refused_total" + tags + "}", counts);
        for (String end : new String[] {"expired", "too_long", "released", "revoked"}) {
            scenario.series(target, "leasehold_lease_duration_seconds_count" + tags + ", end='" + end + "'}", counts);
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachOtherWarningFiresOnceBesideAHealthyGroup(Setup setup) throws Exception {
        healthyNeighbour(setup);
        gauges(setup.target(0), true);
        for (int i = 0; i < 3; i++) {
            scenario.series(setup.target(i), "leasehold_raft_leader_changes_total", "1x19 2+1x19 21x30");
            writes(setup.target(i), "0+100x19 1950+50x19 3000+100x30");
        }
        scenario.quiet(0, 19)
                .fires(
                        36,
                        39,
                        "LeaseNearlyLost",
                        "RaftMemberIsAway",
                        "RaftMemberIsBehind",
                        "RaftDiskNearlyFull",
                        "RaftCertificateExpires",
                        "RaftLeaderChangesOften",
                        "RaftIsSlow",
                        "RaftMemoryNearlyFull")
                .quiet(55, 70)
                .run(directory);
    }

    @ParameterizedTest
    @EnumSource
    void aNewMemberMayFillItsHeapBeforeTheFirstCollection(Setup setup) throws Exception {
        scenario.series(setup.target(0), "leasehold_raft_live", "_x20 1x20")
                .series(setup.target(0), "jvm_memory_used_bytes{area='heap'}", "_x20 90 90 30x18")
                .series(setup.target(0), "jvm_memory_max_bytes{area='heap'}", "_x20 100x20")
                .quiet(0, 40)
                .run(directory);
    }

    private void healthyNeighbour(Setup setup) {
        for (int i = 0; i < 3; i++) {
            String target = setup.target("test", i, 1);
            String leads = i == 0 ? "1x70" : "0x70";
            scenario.series(target, LEADER, leads)
                    .series(target, "leasehold_raft_leading", leads)
                    .series(target, "leasehold_raft_ready", "1x70")
                    .series(target, "leasehold_raft_leader_changes_total", "1x70");
            gauges(target, false);
            writes(target, "0+100x70");
        }
    }

    /** Each gauge has a good and a bad value. The scrapes of minutes 5 and 6 fail, and a sick target is bad from minute 20 to 39. */
    private void gauges(String target, boolean isSick) {
        Map.ofEntries(
                        gauge("leasehold_lease_headroom_seconds{lease_key='k', quantile='0.0'}", 9, 1),
                        gauge("leasehold_lease_headroom_seconds_max{lease_key='k'}", 9, 9),
                        gauge("leasehold_raft_follower_silence_seconds{member='n2'}", 0, 90),
                        gauge("leasehold_raft_follower_silence_seconds{member='n3'}", 0, 0),
                        gauge("leasehold_raft_follower_behind_entries{member='n3'}", 0, 20_000),
                        gauge("leasehold_raft_disk_free_bytes", 50, 5),
                        gauge("leasehold_raft_disk_size_bytes", 100, 100),
                        gauge("leasehold_raft_certificate_expiry_timestamp_seconds", 9_000_000, 100_000),
                        gauge("leasehold_raft_live", 1, 1),
                        gauge("jvm_memory_used_bytes{area='heap'}", 20, 90),
                        gauge("jvm_memory_max_bytes{area='heap'}", 100, 100))
                .forEach((metric, values) -> scenario.series(
                        target,
                        metric,
                        "%1$dx4 stale _ %1$dx12 %2$dx19 %1$dx30".formatted(values[0], values[isSick ? 1 : 0])));
    }

    private static Map.Entry<String, int[]> gauge(String metric, int good, int bad) {
        return Map.entry(metric, new int[] {good, bad});
    }

    private void writes(String target, String fast) {
        String bucket = "leasehold_raft_request_duration_seconds_bucket{kind='put', result='ok', le=";
        scenario.series(target, bucket + "'0.5'}", fast)
                .series(target, bucket + "'1.0'}", "0+100x70")
                .series(target, bucket + "'+Inf'}", "0+100x70");
    }

    @ParameterizedTest
    @EnumSource
    void theDashboardKeepsGroupsApartAndShowsAFirstEvent(Setup setup) throws Exception {
        String[] metrics = {
            LEADER,
            "leasehold_lease_headroom_seconds{lease_key='k', quantile='0.0'}",
            "leasehold_lease_active_seconds_count{lease_key='k'}",
            "leasehold_acquire_seconds_max{lease_key='k', outcome='granted'}",
            "leasehold_acquire_seconds_count{lease_key='k', outcome='held_by_other'}",
            "leasehold_heartbeat_seconds_max{outcome='confirmed'}",
            "leasehold_heartbeat_seconds_count{outcome='missed'}",
            "leasehold_lease_duration_seconds_count{lease_key='k', end='expired'}",
            "leasehold_gate_refused_total{lease_key='k'}"
        };
        for (String target : new String[] {setup.target(0), setup.target("test", 0, 1)}) {
            scenario.series(target, "up", "1x19 0x9 1x9");
            for (String metric : metrics) {
                scenario.series(target, metric, "_x10 1x9 stale _x9 1x9");
            }
        }
        JsonNode dashboard = new ObjectMapper()
                .readTree(Path.of("monitoring/leasehold-dashboard.json").toFile());
        for (String panel : dashboard.findValuesAsText("expr")) {
            String query = panel.replace("$__rate_interval", "4m").replace("$job", ".*");
            scenario.gives(11, "count(" + query + " == 1)", 2)
                    .gives(31, "sum(" + query + ")", query.contains("increase(") ? 0 : 2);
        }
        scenario.run(directory);
    }
}

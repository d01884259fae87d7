# Alerts for the meters of leasehold-micrometer. Name this file under rule_files in prometheus.yml.
groups:
  - name: leasehold
    rules:
      # Compares the least headroom of the last minute with the best of the last hour, so it suits every ttl. 0 means that no heartbeat came.
      - alert: LeaseNearlyLost
        expr: >-
          (leasehold_lease_headroom_seconds{quantile="0.0"} > 0)
          < ignoring (quantile)
          0.25 * max_over_time(leasehold_lease_headroom_seconds_max[1h])
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} nearly lost its lease of '{{ $labels.lease_key }}': a heartbeat was confirmed only {{ $value | humanizeDuration }}
            before the end. Check the server that keeps the leases, the network, and long pauses of this process.

      # A counter appears with its first event, and increase() does not see that one. So the second half looks for new counters.
      - alert: LeaseLost
        expr: >-
          increase(leasehold_lease_duration_seconds_count{end!~"released|revoked|too_long"}[10m]) > 0
          or
          leasehold_lease_duration_seconds_count{end!~"released|revoked|too_long"}
          unless last_over_time(leasehold_lease_duration_seconds_count[1d] offset 10m)
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} lost its lease of '{{ $labels.lease_key }}' ({{ $labels.end }}). Look for "lost the lease" in its log: the line says
            what to check.

      - alert: LeaseHeldTooLong
        expr: >-
          increase(leasehold_lease_duration_seconds_count{end="too_long"}[10m]) > 0
          or
          leasehold_lease_duration_seconds_count{end="too_long"}
          unless last_over_time(leasehold_lease_duration_seconds_count[1d] offset 10m)
        labels:
          severity: warning
        annotations:
          summary: >-
            A job of {{ $labels.instance }} has reached the limit of its lease of '{{ $labels.lease_key }}' (atMostFor), and others can get the key.
            Take a thread dump to see what it waits for.

      - alert: LateWriteRefused
        expr: >-
          increase(leasehold_gate_refused_total[10m]) > 0
          or
          leasehold_gate_refused_total unless last_over_time(leasehold_gate_refused_total[1d] offset 10m)
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} tried to write under '{{ $labels.lease_key }}' after its lease was over. The gate refused it, so no data are damaged.
            Check that the refused work was done by the next holder, and what stopped this process for so long.

      - alert: NobodyLeads
        expr: max without (instance, pod) (leasehold_leader) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            No instance leads '{{ $labels.lease_key }}'. Check whether the instances reach the server that keeps the leases, and who holds the key:
            leasehold inspect '{{ $labels.lease_key }}'.

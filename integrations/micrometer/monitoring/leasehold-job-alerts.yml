# Alerts for scheduled jobs that have stopped running. Copy this file, write one alert for each job, and name the copy under rule_files in prometheus.yml.
groups:
  - name: leasehold-jobs
    rules:
      # Has a series for each process and key with a release in the last ten minutes. The sum of the durations tells runs apart where their count
      # does not: after a restart, the count may be back at its old value before the next scrape.
      - record: leasehold:released_lately
        expr: >-
          leasehold_lease_duration_seconds_sum{end="released"}
          unless leasehold_lease_duration_seconds_sum{end="released"}
          == last_over_time(leasehold_lease_duration_seconds_sum{end="released"}[1d] offset 10m)

      # An example for a daily job. Set lease_key to the job's key, and "for" to more than its longest time between the ends of two runs.
      - alert: JobHasStopped
        expr: absent(leasehold:released_lately{lease_key="report"})
        for: 25h
        labels:
          severity: warning
        annotations:
          summary: >-
            No instance has finished the job '{{ $labels.lease_key }}' in time. Check whether the instances run and still schedule it, and who holds
            the key: leasehold inspect '{{ $labels.lease_key }}'.

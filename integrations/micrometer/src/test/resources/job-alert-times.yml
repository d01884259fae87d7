# For promtool: when the alert for a daily job fires, and when it stops. A day has 288 values.
rule_files: [../../../monitoring/leasehold-job-alerts.yml]
evaluation_interval: 5m
tests:
  - name: the job misses its third run beside a healthy job, and then runs again
    interval: 5m
    input_series:
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released"}', values: '1.5x287 3.1x575 4.4x20'}
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="mail", end="released"}', values: '1+1x900'}
    promql_expr_test:
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[49h]))', eval_time: 49h, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 49h15m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 71h55m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 72h, exp_samples: []}

  - name: the instances take turns, and each counter appears with its first run
    interval: 5m
    input_series:
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released", instance="a"}', values: '1.5x900'}
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released", instance="b"}', values: '_x288 1.6x612'}
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released", instance="c"}', values: '_x576 1.4x324'}
    promql_expr_test:
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[73h]))', eval_time: 73h, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 73h15m, exp_samples: [{value: 1}]}

  - name: the only instance restarts between its runs
    interval: 5m
    input_series:
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released"}', values: '1.5x100 stale _x186 1.6x286 stale 1.4x324'}
    promql_expr_test:
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[73h]))', eval_time: 73h, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 73h15m, exp_samples: [{value: 1}]}

  - name: failed scrapes are no run
    interval: 5m
    input_series:
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released"}', values: '1.5x100 stale _x50 1.5x200'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 25h15m, exp_samples: [{value: 1}]}

  - name: all instances are gone
    interval: 5m
    input_series:
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released"}', values: '1.5x10 stale'}
    promql_expr_test:
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[25h]))', eval_time: 25h, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 25h15m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 60h, exp_samples: [{value: 1}]}

  - name: each run hangs until its limit
    interval: 5m
    input_series:
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="released"}', values: '1.5x600'}
      - {series: 'leasehold_lease_duration_seconds_sum{lease_key="report", end="too_long"}', values: '_x288 60x287 120x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 25h15m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing", lease_key="report"})', eval_time: 49h, exp_samples: [{value: 1}]}

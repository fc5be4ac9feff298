# As alerts.test.yml, for the moments at which alerts begin and end.
rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 15s

tests:
  - name: RPCs and DNS fail for three and a half minutes, and for four
    interval: 15s
    input_series:
      - { series: 'consul_client_rpc_unavailable{instance="a"}', values: "0x7 0+15x14 210x40" }
      - { series: 'consul_client_rpc_unavailable{instance="b"}', values: "0x7 0+15x16 240x40" }
      - { series: 'consul_dns_responses{instance="b", code="SERVFAIL"}', values: "0x7 0+15x16 240x40" }
      - { series: 'consul_dns_responses{instance="b", code="NOERROR"}', values: "0+15x64" }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[12m])', eval_time: 12m, exp_samples: [] }

  - name: failures in only every third scrape fire without a break
    interval: 15s
    input_series:
      - series: 'consul_client_rpc_unavailable{instance="a"}'
        values: &sparse 0x2 1x2 2x2 3x2 4x2 5x2 6x2 7x2 8x2 9x2 10x2 11x2 12x2
      - { series: 'consul_dns_responses{instance="a", code="SERVFAIL"}', values: *sparse }
    promql_expr_test:
      - expr: sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[119s]))
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="ProconsulRPCErrors"}', value: 8 }
          - { labels: '{alertname="ProconsulDNSFailures"}', value: 8 }

  - name: one disk takes a large file and then rests, and another keeps filling
    interval: 1m
    input_series:
      - { series: 'consul_host_disk_used_percent{instance="rests"}', values: "60x10 70x30" }
      - { series: 'consul_host_disk_available{instance="rests"}', values: "400x10 300x30" }
      - { series: 'consul_host_disk_used_percent{instance="fills"}', values: "60+0.1x40" }
      - { series: 'consul_host_disk_available{instance="fills"}', values: "400-1x40" }
    promql_expr_test:
      - expr: count by (instance) (max_over_time(ALERTS{alertstate="firing"}[35m]))
        eval_time: 35m
        exp_samples: [{ labels: '{instance="fills"}', value: 1 }]

  - name: the leader changes while a service is down
    interval: 15s
    input_series:
      - {
          series: 'consul_service_instances{instance="a", service="web", status="critical"}',
          values: "2x19 stale",
        }
      - {
          series: 'consul_service_instances{instance="b", service="web", status="critical"}',
          values: "_x24 2x30",
        }
    promql_expr_test:
      - expr: sum(count_over_time(ALERTS{alertstate="firing"}[299s]))
        eval_time: 9m
        exp_samples: [{ labels: "{}", value: 20 }]

# promtool test rules: which alerts of docs/alerts.yml fire, and when.
rule_files: [../../../docs/alerts.yml]
evaluation_interval: 1m
tests:
- name: a quiet cluster raises no alert
  interval: 1m
  input_series:
  - {series: 'memberlist_node_lost{job="cache", instance="a"}', values: 0x30}
  - {series: 'memberlist_refutations{job="cache", instance="a"}', values: 2x30}
  - {series: 'memberlist_health_score{job="cache", instance="a"}', values: 0x14 1 0x15}
  - {series: 'memberlist_drops{job="cache", instance="a", reason="truncated"}', values: 1000+1x30}
  - {series: 'memberlist_queue_dropped{job="cache", instance="a"}', values: 7x30}
  - {series: 'memberlist_topics_dropped{job="cache", instance="a"}', values: 7x30}
  - {series: 'memberlist_node_instances{job="cache", instance="a", node_state="alive"}', values: 2x30}
  - {series: 'memberlist_node_instances{job="cache", instance="b", node_state="alive"}', values: 2x30}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 15m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 30m

- name: a member fails and does not return
  interval: 1m
  input_series:
  - {series: 'memberlist_node_lost{job="cache", instance="a"}', values: 0 0 1x10}
  - {series: 'memberlist_node_lost{job="cache", instance="b"}', values: 0 0 1x10}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 2m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 4m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistMemberFailed", alertstate="firing", job="cache"}', value: 1}]
  alert_rule_test:
  - eval_time: 4m
    alertname: MemberlistMemberFailed
    exp_alerts:
    - exp_labels: {job: cache}
      exp_annotations:
        summary: 1 failed member(s) of cache have not returned
        description: >-
          The other members list them as failed and keep trying to reach them, for a day by default. Check that they are running. If
          one is gone for good, run `memberlist-agent force-leave NAME` on a member that saw it fail. `memberlist-agent details` names it
          for an hour; after that, look for the event `failed` in the agent's output.

- name: a member of a Serf cluster fails, and is later declared to have left
  interval: 1m
  input_series:
  - {series: 'memberlist_node_lost{job="cache", instance="a"}', values: 0x12}
  - {series: 'serf_failed_members{job="cache", instance="a"}', values: 0 0 1x5 0x4}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 2m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 4m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistMemberFailed", alertstate="firing", job="cache"}', value: 1}]
  - expr: ALERTS{alertstate="firing"}
    eval_time: 10m

- name: a member refutes an accusation every minute
  interval: 1m
  input_series:
  - {series: 'memberlist_refutations{job="cache", instance="a"}', values: 0+1x20}
  - {series: 'memberlist_refutations{job="cache", instance="b"}', values: 0x20}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 3m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 15m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistFlapping", alertstate="firing", instance="a", job="cache"}', value: 1}]

- name: a member misses answers for ten minutes
  interval: 1m
  input_series:
  - {series: 'memberlist_health_score{job="cache", instance="a"}', values: 0 2x10}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 7m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistUnhealthy", alertstate="firing", instance="a", job="cache"}', value: 1}]

- name: a node with another key sends a packet every second
  interval: 1m
  input_series:
  - {series: 'memberlist_drops{job="cache", instance="a", reason="decrypt_failed"}', values: 0+60x20}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 3m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 15m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistDropsMessages", alertstate="firing", instance="a", job="cache", reason="decrypt_failed"}', value: 1}]

- name: the queue of broadcasts is full
  interval: 1m
  input_series:
  - {series: 'memberlist_queue_dropped{job="cache", instance="a"}', values: 0x20}
  - {series: 'memberlist_topics_dropped{job="cache", instance="a"}', values: 0x5 1+1x14}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 10m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistQueueFull", alertstate="firing", instance="a", job="cache"}', value: 1}]

- name: one member lists fewer than the others
  interval: 1m
  input_series:
  - {series: 'memberlist_node_instances{job="cache", instance="a", node_state="alive"}', values: 3x20}
  - {series: 'memberlist_node_instances{job="cache", instance="b", node_state="alive"}', values: 3x5 1x14}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 8m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 12m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistSplitView", alertstate="firing", job="cache"}', value: 1}]

- name: a cluster of two falls into halves of equal size
  interval: 1m
  input_series:
  - {series: 'memberlist_node_instances{job="cache", instance="a", node_state="alive"}', values: 1x20}
  - {series: 'memberlist_node_instances{job="cache", instance="b", node_state="alive"}', values: 1x20}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 3m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 12m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistSplitView", alertstate="firing", job="cache"}', value: 1}]

- name: a table does not catch up
  interval: 1m
  input_series:
  - {series: 'memberlist_table_caught_up{job="cache", instance="a", table="t"}', values: 0x20}
  - {series: 'memberlist_table_caught_up{job="cache", instance="b", table="t"}', values: 0 1x19}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 1m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 12m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistTableNotCaughtUp", alertstate="firing", instance="a", job="cache", table="t"}', value: 1}]

- name: the pulls of a table keep failing
  interval: 1m
  input_series:
  - {series: 'memberlist_table_failed_pulls{job="cache", instance="a", table="t"}', values: 0+2x20}
  - {series: 'memberlist_table_failed_pulls{job="cache", instance="b", table="t"}', values: 0 3x19}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 12m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistTablePullsFail", alertstate="firing", instance="a", job="cache", table="t"}', value: 1}]

- name: a table omits a member
  interval: 1m
  input_series:
  - {series: 'memberlist_table_omitted_members{job="cache", instance="a", table="t"}', values: 0x5 1x14}
  - {series: 'memberlist_table_omitted_members{job="cache", instance="b", table="t"}', values: 0x20}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 12m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistTableOmitsMembers", alertstate="firing", instance="a", job="cache", table="t"}', value: 1}]

- name: services are not registered
  interval: 1m
  input_series:
  - {series: 'serf_consul_registered{job="cache", instance="a"}', values: 0x20}
  - {series: 'serf_consul_registered{job="cache", instance="b"}', values: 0 1x19}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 1m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 12m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistServicesNotRegistered", alertstate="firing", instance="a", job="cache"}', value: 1}]

# Each member encrypts ten million times a minute, so 2^31 takes one member 215 minutes.
- name: a key wears out although members restart and leave, and the next key has a new count
  interval: 1m
  input_series:
  - {series: 'memberlist_encryptions{job="cache", instance="a"}', values: 0+10000000x100 10000000+10000000x79 stale}
  - {series: 'memberlist_encryptions{job="cache", instance="b"}', values: 0+10000000x50 stale}
  - {series: 'memberlist_encryptions{job="cache", instance="a", key="2"}', values: _x181 810000000+10000000x240}
  - {series: 'memberlist_encryptions{job="other", instance="c"}', values: 0+10000000x180 stale}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 160m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 170m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistKeyNeedsRotation", alertstate="firing", job="cache"}', value: 1}]
  - expr: ALERTS{alertstate="firing"}
    eval_time: 186m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 390m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 400m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistKeyNeedsRotation", alertstate="firing", job="cache", key="2"}', value: 1}]

- name: the count of encryptions outlasts an hour in which all members are down
  interval: 1m
  input_series:
  - {series: 'memberlist_encryptions{job="cache", instance="a"}', values: 0+10000000x200 stale _x60 0+10000000x30}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 270m
  - expr: ALERTS{alertstate="firing"}
    eval_time: 285m
    exp_samples: [{labels: 'ALERTS{alertname="MemberlistKeyNeedsRotation", alertstate="firing", job="cache"}', value: 1}]

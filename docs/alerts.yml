# Alert rules for Prometheus; docs/guide/operating.md shows how to load them. They expect
# that all members of a cluster are scraped under one job.
groups:
- name: memberlist
  rules:
  # Serf keeps its own list of failed members. Its metric comes first, because a Serf agent also
  # has the second one, which stays 0. Other agents never raise this alert with `--heal-interval 0`.
  - alert: MemberlistMemberFailed
    expr: max by (job) (serf_failed_members or memberlist_node_lost) > 0
    for: 1m
    annotations:
      summary: "{{ $value }} failed member(s) of {{ $labels.job }} have not returned"
      description: >-
        The other members list them as failed and keep trying to reach them, for a day by default. Check that they are running. If
        one is gone for good, run `memberlist-agent force-leave NAME` on a member that saw it fail. `memberlist-agent details` names it
        for an hour; after that, look for the event `failed` in the agent's output.

  - alert: MemberlistFlapping
    expr: increase(memberlist_refutations[15m]) > 5
    annotations:
      summary: "{{ $labels.instance }} keeps being suspected"
      description: >-
        It had to refute {{ $value | printf "%.0f" }} accusations in 15 minutes. Check its CPU usage, and whether packets to it are being
        lost.

  - alert: MemberlistUnhealthy
    expr: memberlist_health_score > 0
    for: 5m
    annotations:
      summary: "{{ $labels.instance }} is overloaded, or some of its pings get no answer"
      description: >-
        Its health score has been above 0 for 5 minutes. It is short of CPU time, or its network is losing packets.

  # The two excluded reasons are normal: a member need not handle every topic, and newer broadcasts
  # replace older ones.
  - alert: MemberlistDropsMessages
    expr: sum by (job, instance, reason) (rate(memberlist_drops{reason!~"unhandled_topic|stale_broadcast"}[5m])) > 0.1
    for: 5m
    annotations:
      summary: "{{ $labels.instance }} is dropping messages: {{ $labels.reason }}"
      description: >-
        memberlist's documentation explains the reason and says what to check, in docs/errors.md#{{ $labels.reason }}.

  - alert: MemberlistQueueFull
    expr: increase(memberlist_queue_dropped[5m]) + increase(memberlist_topics_dropped[5m]) > 0
    annotations:
      summary: "{{ $labels.instance }} is discarding updates instead of passing them on"
      description: >-
        Its gossip queue is full: more changes or broadcasts arrive than gossip can carry. Send fewer broadcasts, or lower gossip_interval.

  # The first part compares the members with each other. The second one finds halves of equal size,
  # if all members are scraped.
  - alert: MemberlistSplitView
    expr: |
      max by (job) (memberlist_node_instances{node_state="alive"}) - min by (job) (memberlist_node_instances{node_state="alive"}) > 0
      or
      count by (job) (memberlist_node_instances{node_state="alive"}) - min by (job) (memberlist_node_instances{node_state="alive"}) > 0
    for: 5m
    annotations:
      summary: "The members of {{ $labels.job }} list different numbers of members"
      description: >-
        The widest difference is {{ $value }}. The network is partitioned, or blocked in one direction. Compare the output of
        `memberlist-agent members`.

  - alert: MemberlistTableNotCaughtUp
    expr: memberlist_table_caught_up == 0
    for: 2m
    annotations:
      summary: "The table {{ $labels.table }} on {{ $labels.instance }} has not caught up since its start"
      description: >-
        Its readers get errors or incomplete lists. The log names the seeds or members that the table is waiting for.

  - alert: MemberlistTablePullsFail
    expr: increase(memberlist_table_failed_pulls[5m]) > 5
    for: 5m
    annotations:
      summary: "The table {{ $labels.table }} on {{ $labels.instance }} cannot fetch changes"
      description: >-
        Its readers see old entries. Check that the other members can open TCP connections to this member's port.

  - alert: MemberlistTableOmitsMembers
    expr: memberlist_table_omitted_members > 0
    for: 1m
    annotations:
      summary: "The table {{ $labels.table }} on {{ $labels.instance }} lacks the entries of {{ $value }} member(s)"
      description: >-
        They do not fit. Raise the table's limit total_bytes, which for an agent is `--table-total-bytes`, or store less.

  - alert: MemberlistServicesNotRegistered
    expr: serf_consul_registered == 0
    for: 2m
    annotations:
      summary: "{{ $labels.instance }} cannot confirm that Consul lists its services"
      description: >-
        Consul cannot be reached, or refuses the token. The log gives the reason.

# docs/security.md explains these rules, and the label `key`.
- name: memberlist-keys
  interval: 1m  # the factor 60 below depends on it
  rules:
  # Each evaluation adds a minute's encryptions to the previous total. Unlike a sum of the counters,
  # the total outlasts restarts and departures of members. Unlike increase() over a long range, it
  # outlasts Prometheus's retention.
  - record: job_key:memberlist_encryptions:total
    expr: |
      60 * sum by (job, key) (rate(memberlist_encryptions[5m]))
      + (last_over_time(job_key:memberlist_encryptions:total[7d]) or 0 * sum by (job, key) (memberlist_encryptions))

  # Half of the limit leaves time to act, and room for what Prometheus has not seen.
  - alert: MemberlistKeyNeedsRotation
    expr: job_key:memberlist_encryptions:total > 2^31
    annotations:
      summary: "{{ $labels.job }} has used up half of the 2^32 encryptions that its key is good for"
      description: >-
        Rotate the key. Then give memberlist_encryptions a new value of the label `key` in Prometheus's configuration, which starts a new
        count. memberlist's documentation shows how, in docs/security.md#when-to-rotate-the-key.

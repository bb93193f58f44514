# Recording rules and alerts for Cairn. Every node answers GET /metrics on its
# address for clients. Prometheus takes this file with
#
#   rule_files: [cairn-rules.yml]
#   scrape_configs:
#     - job_name: cairn        # one job for each cluster: cairn, or a name that begins so
#       static_configs:
#         - targets: ["n1:8080", "n2:8080", "n3:8080"]
#
# and "promtool test rules cairn-rules-test.yml" tests it. Alerts that are
# critical are felt by players, or will be at the next failure: wake somebody.
# Those that are a warning can wait until the morning. What is info is only told.
groups:
  - name: cairn-recording
    rules:
      - record: cairn:submissions:rate5m
        expr: sum by (job, verdict) (rate(cairn_submissions_total[5m]))
      - record: cairn:submission_outcomes:rate5m
        expr: sum by (job, outcome) (rate(cairn_submission_duration_seconds_count[5m]))
      # What players sent and the cluster failed to judge. What it refused by a
      # rule of the game is judged.
      - record: cairn:submission_failures:ratio5m
        expr: |
          sum by (job) (cairn:submission_outcomes:rate5m{outcome=~"unavailable|unknown|internal"})
            / (sum by (job) (cairn:submission_outcomes:rate5m) > 0)
      - record: cairn:submission_duration_seconds:p50_5m
        expr: histogram_quantile(0.5, sum by (job, le) (rate(cairn_submission_duration_seconds_bucket{outcome=~"recorded|replayed"}[5m])))
      - record: cairn:submission_duration_seconds:p90_5m
        expr: histogram_quantile(0.9, sum by (job, le) (rate(cairn_submission_duration_seconds_bucket{outcome=~"recorded|replayed"}[5m])))
      - record: cairn:submission_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, le) (rate(cairn_submission_duration_seconds_bucket{outcome=~"recorded|replayed"}[5m])))
      - record: cairn:admission_rejected:rate5m
        expr: sum by (job, reason) (rate(cairn_admission_rejected_total[5m]))
      - record: cairn:log_fsync_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(cairn_log_fsync_duration_seconds_bucket[5m])))
      - record: cairn:nodes_up:ratio
        expr: avg by (job) (up{job=~"cairn.*"})
      # One replica that hears from a leader is enough to know that there is one. Whoever
      # leads cannot be asked: nodes are scraped one after the other, and a leadership
      # that moves meanwhile is seen nowhere, in a rolling restart for minutes.
      - record: cairn:partitions_led:sum
        expr: |
          sum by (job) (min by (job, group) (cairn_raft_last_contact_seconds{group!="controller"}) < bool 5)
            or 0 * max by (job) (cairn_partitions)
      - record: cairn:partition_replicas:min
        expr: min by (job) (count by (job, partition) (cairn_partition_leader))
      # Of what some replica had applied a minute ago. What came since may only be missing
      # because Prometheus asked the others earlier.
      - record: cairn:partition_entries_behind:max
        expr: |
          clamp_min(max by (job, partition) (cairn_partition_applied_index offset 1m)
            - min by (job, partition) (cairn_partition_applied_index), 0)
            or 0 * min by (job, partition) (cairn_partition_applied_index)

  - name: cairn-players
    rules:
      - alert: CairnSubmissionsFail
        # Six in five minutes at least: one of ten at night is no reason to get up. And
        # some of late: when nobody plays any more, a few old ones are soon all there was. That is
        # of less time than it has to last, as below.
        expr: |
          cairn:submission_failures:ratio5m > 0.01
            and on (job) sum by (job) (cairn:submission_outcomes:rate5m{outcome=~"unavailable|unknown|internal"}) > 0.02
            and on (job) sum by (job) (increase(cairn_submission_duration_seconds_count{outcome=~"unavailable|unknown|internal"}[2m])) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the submissions to {{ $labels.job }} are not judged"
          description: >-
            Teams send answers and get 503, 504 or 500 instead of a verdict. Nothing that was acknowledged is lost, and
            clients that retry with the same key lose nothing either. Look at "cairn status": if partitions have no leader
            or nodes are down, start the nodes that are missing. If all is well there, see whether CairnOverloaded or
            CairnDiskSlow fires, and what the nodes' logs say.
      - alert: CairnSubmissionsSlow
        expr: cairn:submission_duration_seconds:p99_5m > 1
        for: 8m # one slow minute is in it for six
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred submissions to {{ $labels.job }} takes longer than {{ $value | humanizeDuration }}"
          description: >-
            Players wait for their verdicts (lines of imports are not counted here). The
            dashboard's row on disks tells whether a node's disk is slow, the row on admission whether there is more work
            than the nodes can do. Drain a node that is slower than the others ("cairn drain --node N"); join more nodes if
            all are busy.
      - alert: CairnOverloaded
        # What a rate limit refuses says nothing about the cluster. The rate is of less time than
        # it has to last: a burst, as when a hunt begins, is over before.
        expr: sum by (job) (rate(cairn_admission_rejected_total{reason!="rate"}[2m])) > 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} refuses {{ $value | humanize }} requests a second"
          description: >-
            There is more to do than the nodes can, and they refuse the rest at once (503 overloaded, nothing was done).
            Look at the dashboard's row on admission: if one node refuses and the others do not, see what else runs on its
            machine, and drain it. If all refuse, stop imports ("cairn replay") first, then join more nodes.
      - alert: CairnClientsLimited
        expr: cairn:admission_rejected:rate5m{reason="rate"} > 5
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "Clients of {{ $labels.job }} send {{ $value | humanize }} requests a second too many"
          description: >-
            Some client sends more than --team-rate, --staff-rate, --address-rate or --register-rate lets it, and gets 429. A script that
            does not wait, mostly. If it is everybody, the nodes may stand behind a proxy that --proxy does not name, and
            all share its address; or a hunt has more players than --hunt-rate allows for.
      - alert: CairnInternalErrors
        # The second series begins with the first failure of its kind of request, which is thereby no
        # increase: the third is for that.
        expr: |
          sum by (job, instance) (increase(cairn_submission_duration_seconds_count{outcome="internal"}[10m])) > 0
            or sum by (job, instance) (increase(cairn_http_request_duration_seconds_count{code="500"}[10m])) > 0
            or sum by (job, instance) (cairn_http_request_duration_seconds_count{code="500"}
              unless last_over_time(cairn_http_request_duration_seconds_count{code="500"}[10m] offset 10m)) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} failed inside"
          description: >-
            That is a mistake of the program or damage that it met, and never normal. The node's log has a line at level
            ERROR for each. Keep the log and report it; if the errors go on, drain the node.

  - name: cairn-partitions
    rules:
      - alert: CairnPartitionsWithoutLeader
        expr: max by (job) (cairn_partitions) - on (job) cairn:partitions_led:sum > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: >-
            The teams of these partitions can neither submit nor read. An election takes seconds; this lasts longer, so
            most of their replicas are on nodes that are down or cut off. "cairn partitions" shows which nodes they need:
            start those. It gets no answer while the controller has no leader either: then start those that
            CairnNodeDown names. Only if their disks are gone for good, see "cairn partitions recover --help". If Prometheus alone
            cannot reach the nodes that have them, "cairn status" finds nothing wrong: repair the scraping.
      - alert: CairnControllerWithoutLeader
        expr: min by (job) (cairn_raft_last_contact_seconds{group="controller"}) > 10
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The controller of {{ $labels.job }} has had no leader for {{ $value | humanizeDuration }}"
          description: >-
            Teams play on where their partitions have leaders. No hunt can be changed, what fails now is not repaired, and
            "cairn status" shows only one node's view. Most of the controller's voters (at most five nodes) are down or cut
            off: start the nodes that are missing, which CairnNodeDown names, and restart no other one. Only if their
            disks are gone for good, see "cairn operator raft recover --help".
      - alert: CairnLeadersUnstable
        expr: sum by (job, group) (increase(cairn_raft_leader_changes_total[15m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leadership of {{ $labels.group }} changes all the time"
          description: >-
            Every change costs its teams a second or more. Nodes that hang for moments cause it: a slow disk, a machine
            that swaps, lost packets. Compare the nodes on the dashboard's rows on disks and on the process, and drain the
            one that stands out.
      - alert: CairnReplicaCutOff
        expr: max by (job, instance) (cairn_raft_last_contact_seconds) > 15
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A replica on {{ $labels.instance }} has not heard from its leader for {{ $value | humanizeDuration }}"
          description: >-
            Either its partition or the controller has no leader, then CairnPartitionsWithoutLeader or
            CairnControllerWithoutLeader fires as well and comes first, or this node cannot be reached by the leader's. See whether the nodes' --cluster addresses reach each other in both
            directions. What the replica misses it gets once it is reached again.
      - alert: CairnTooFewReplicas
        expr: cairn:partition_replicas:min < 3 and on (job) count by (job) (up{job=~"cairn.*"} == 1) >= 3
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A partition of {{ $labels.job }} has {{ $value }} replicas, though there are nodes for three"
          description: >-
            One more failure may stop it. The cluster makes missing replicas by itself after --reassign-after; it has not,
            or has not finished. "cairn partitions" shows which one. Undrain nodes that need not be drained, see that
            disks have room, and read the log of the controller's leader ("cairn nodes" names it).
      - alert: CairnReplicaBehind
        expr: cairn:partition_entries_behind:max > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica of partition {{ $labels.partition }} of {{ $labels.job }} lacks {{ $value | humanize }} entries"
          description: >-
            It is being filled and does not get there, or cannot keep up: until it has everything it does not help when
            another one fails. "cairn partitions" shows where it is. See that node's log, its disk, and what else runs on it.
      - alert: CairnReplicasDiverged
        expr: sum by (job) (increase(cairn_checkpoint_divergence_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Replicas of a partition of {{ $labels.job }} have different states"
          description: >-
            A checkpoint found it in the last hour. What teams are told depends on which replica leads, and a snapshot
            spreads what is wrong. "cairn operator checkpoint" says which node differs and what to do: mostly, see that
            it leads nothing, keep a copy of its data directory, and have its replica made anew. The alert ends by
            itself; run the command again to know.
      - alert: CairnTableOutdated
        # Nodes are scraped one after the other: while the table keeps changing, who comes
        # first always has an older one than who comes last. A minute is too long for that.
        expr: max by (job) (cairn_table_version offset 1m) - on (job) group_right () cairn_table_version > 0
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not know the newest partition table"
          description: >-
            It forwards requests to nodes that no longer lead, and answers slowly or with 503. It cannot hear the
            controller's leader: see its log and /readyz?verbose, and whether its --cluster address is reachable. A
            restart is safe.

  - name: cairn-nodes
    rules:
      - alert: CairnNotScraped
        expr: absent(up{job=~"cairn.*"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus knows no node of Cairn"
          description: >-
            No scrape job is called cairn or has a name that begins so, or its list of targets is empty. No other alert
            can fire until that is repaired.
      - alert: CairnNotAllScraped
        expr: |
          max by (job) (sum by (job, instance) (cairn_nodes{state!="left"}))
            - on (job) count by (job) (up{job=~"cairn.*"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus does not know {{ $value }} members of {{ $labels.job }}"
          description: >-
            Nodes joined, and are not among the targets of the scrape job. No alert can tell of their disks and clocks, and
            replicas that moved there look as if they were missing. Add them, and take out those that have left.
      - alert: CairnNodeDown
        expr: up{job=~"cairn.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not answer"
          description: >-
            The process has ended, hangs, or cannot be reached. The others go on without it, and after --reassign-after
            make its replicas anew. Read the end of its log before you start it again: exit code 70 says that its disk
            or its log failed, or that the cluster does not take it back, and the log says what to do. If it will not come back, join another in its place first, under another name, and then "cairn
            remove --node N --force": of two members only one has a vote.
      - alert: CairnMajorityDown
        # Not if only targets of nodes that have left are down.
        expr: |
          cairn:nodes_up:ratio <= 0.5
            unless on (job) (count by (job) (up{job=~"cairn.*"} == 1)
              > on (job) 0.5 * max by (job) (sum by (job, instance) (cairn_nodes{state!="left"})))
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of the nodes of {{ $labels.job }} answer"
          description: >-
            Partitions, and perhaps the controller, have lost their majority. They stop rather than answer wrongly, and go
            on by themselves as soon as enough nodes run: start as many as you can, with their data directories. Accept no
            loss ("recover --accept-loss") while a disk can still be brought back.
      - alert: CairnMemberDown
        expr: max by (job) (cairn_nodes{state="down"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} have been down for a quarter of an hour"
          description: >-
            The cluster has given them up and made their replicas elsewhere where it could. Start them again. If they are
            gone for good, join others in their place first, and then "cairn remove --node N --force". If they do run, the other nodes
            cannot reach their --cluster address.
      - alert: CairnNodeRestarts
        expr: changes(process_start_time_seconds{job=~"cairn.*"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in half an hour"
          description: >-
            Something ends it and something starts it again. The end of its log says why: a disk that fails or a cluster
            that does not take it back (exit code 70), a panic, or the system, which kills it for its memory. Stop it until the cause is found; a cluster of
            three goes on with two.
      - alert: CairnPeersUnreachable
        # A member that does not answer is soon called no more: then no call fails.
        expr: |
          (max by (job, instance) (cairn_breakers_open) > 0 or sum by (job, instance) (rate(cairn_node_unresponsive_total[5m])) > 0.5)
            unless on (job) cairn:nodes_up:ratio < 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach other nodes, though all of them run"
          description: >-
            Calls to members fail, or are not made because these do not answer. Prometheus reaches every node, so the
            network between the nodes is cut, or a firewall drops what goes to a --cluster address. The log of
            {{ $labels.instance }} names them: "a member does not answer".
      - alert: CairnDiskSlow
        expr: cairn:log_fsync_duration_seconds:p99_5m > 0.1
        for: 8m # one slow minute is in it for six
        labels: {severity: warning}
        annotations:
          summary: "Syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: >-
            Every verdict waits for syncs of a majority. A node that is much slower than the others loses its leaderships
            by itself; if all are slow, players wait. See what else writes to that disk and whether it is failing or full,
            and drain the node before you repair it.
      - alert: CairnDiskFull
        expr: cairn_disk_free_bytes < 1e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          description: >-
            The node goes on for as long as its log has room, without snapshots; then it ends, and starts only when there is
            room again. Nodes that are alike fill up together. Delete what is not Cairn's, or make the disk larger. Nothing in
            the data directory may be deleted.
      - alert: CairnClockOff
        expr: abs(cairn_clock_offset_seconds) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          description: >-
            Submissions get their time from the node that leads their partition, so ties between teams become unfair;
            beyond 250 ms the node leads nothing. See that it keeps its time (chronyc tracking, timedatectl). If all nodes
            but one are off by the same, it is the one.
      - alert: CairnFilesRunOut
        expr: process_open_fds{job=~"cairn.*"} / process_max_fds{job=~"cairn.*"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the files and connections open that it may"
          description: >-
            At the limit it can accept nobody and write no snapshot. Raise the limit (LimitNOFILE= of its unit, or ulimit
            -n) and restart it; a proxy in front that keeps fewer connections open helps at once.
      - alert: CairnClientsTurnedAway
        expr: sum by (job, instance) (rate(cairn_http_connections_closed_total{which="new"}[2m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} closes {{ $value | humanize }} new connections a second unanswered"
          description: >-
            It has as many connections open as it may, and none of them is idle. Players see a site that does not load. Send
            some of them to other nodes, or raise --connections and the limit of open files (LimitNOFILE= of its unit).
      - alert: CairnDrainForgotten
        expr: max by (job) (cairn_nodes{state="draining"}) > 0
        for: 4h
        labels: {severity: info}
        annotations:
          summary: "A node of {{ $labels.job }} has been draining for hours"
          description: >-
            It leads nothing, so the others do its work. If its maintenance is over: "cairn undrain --node N". If it
            leaves and does not get done, "cairn partitions" shows what it still holds.
      - alert: CairnVersionsDiffer
        expr: count by (job) (count by (job, version) (cairn_build_info)) > 1
        for: 2h
        labels: {severity: info}
        annotations:
          summary: "The nodes of {{ $labels.job }} run {{ $value }} versions"
          description: >-
            An upgrade stopped half-way. It works, but new features wait for the last node: drain, restart and undrain
            those that "cairn nodes" shows with the older version.

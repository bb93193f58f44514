# Recording rules and alerts for Cairn. Start every node with --metrics :9400 (or --admin),
# which serves GET /metrics without a token. Configure Prometheus with
#
#   rule_files: [cairn-rules.yml]
#   scrape_configs:
#     - job_name: cairn        # one job for each cluster: its name must begin with cairn
#       static_configs:
#         - targets: ["n1:9400", "n2:9400", "n3:9400"]
#
# and test this file with "promtool test rules cairn-rules-test.yml". A critical alert
# affects players now or at the next failure, and should page. A warning can wait for
# working hours. An info alert needs no action. docs/operate/runbooks.md has a section for each.
groups:
  - name: cairn-recording
    rules:
      - record: cairn:submissions:rate5m
        expr: sum by (job, verdict) (rate(cairn_submissions_total[5m]))
      - record: cairn:submission_outcomes:rate5m
        expr: sum by (job, outcome) (rate(cairn_submission_duration_seconds_count[5m]))
      # Submissions that failed in the cluster. A refusal by a game rule is not a failure.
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
      # Counts contact with a leader, not leaders. Nodes are scraped at different times, so a leadership that
      # moves between scrapes is seen nowhere, for minutes in a rolling restart.
      - record: cairn:partitions_led:sum
        expr: |
          sum by (job) (min by (job, group) (cairn_raft_last_contact_seconds{group!="controller"}) < bool 5)
            or 0 * max by (job) (cairn_partitions)
      - record: cairn:partition_replicas:min
        expr: min by (job) (count by (job, partition) (cairn_partition_leader))
      # Compares with the state of a minute ago, because nodes are scraped at different times.
      - record: cairn:partition_entries_behind:max
        expr: |
          clamp_min(max by (job, partition) (cairn_partition_applied_index offset 1m)
            - min by (job, partition) (cairn_partition_applied_index), 0)
            or 0 * min by (job, partition) (cairn_partition_applied_index)

  - name: cairn-players
    rules:
      - alert: CairnSubmissionsFail
        # The second term requires six failures in five minutes, so that one failure at low traffic does not
        # page. The third requires a recent failure, so that old ones do not dominate after traffic stops; its
        # range is shorter than "for" in order to ignore bursts.
        expr: |
          cairn:submission_failures:ratio5m > 0.01
            and on (job) sum by (job) (cairn:submission_outcomes:rate5m{outcome=~"unavailable|unknown|internal"}) > 0.02
            and on (job) sum by (job) (increase(cairn_submission_duration_seconds_count{outcome=~"unavailable|unknown|internal"}[2m])) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the submissions to {{ $labels.job }} fail"
          description: >-
            Teams get 500, 503 or 504 instead of a verdict. Acknowledged submissions are safe, and so are retries with the
            same key. Run "cairn status": if nodes are down or partitions have no leader, start the missing nodes. Otherwise
            check CairnOverloaded, CairnDiskSlow and the logs.
      - alert: CairnSubmissionsSlow
        expr: cairn:submission_duration_seconds:p99_5m > 1
        for: 8m # one slow minute affects the 5m window for six minutes
        labels: {severity: warning}
        annotations:
          summary: "The p99 submission latency of {{ $labels.job }} is {{ $value | humanizeDuration }}"
          description: >-
            Players are waiting for verdicts (batch lines are excluded). Check the dashboard for a slow disk and for
            queueing in admission. If one node is slower than the others, drain it ("cairn drain --node N"). If all are
            busy, add nodes.
      - alert: CairnOverloaded
        # Rate limits do not indicate overload. The range is shorter than "for" in order to ignore bursts,
        # such as the start of a hunt.
        expr: sum by (job) (rate(cairn_admission_rejected_total{reason!="rate"}[2m])) > 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} rejects {{ $value | humanize }} requests per second"
          description: >-
            Requests wait for more than a second or find a queue full, and get 503 overloaded; they are not applied. If
            partitions have no leader, fix that first. If only one node rejects requests, check what else runs on its
            machine and drain it. If all do, stop imports ("cairn replay") and add nodes.
      - alert: CairnClientsLimited
        expr: cairn:admission_rejected:rate5m{reason="rate"} > 5
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "Rate limits of {{ $labels.job }} reject {{ $value | humanize }} requests per second"
          description: >-
            A client exceeds --team-rate, --staff-rate, --address-rate or --register-rate and gets 429. The usual cause is a
            script that ignores Retry-After. If all clients are affected, they may share the address of a proxy that is
            missing from --proxy.
      - alert: CairnInternalErrors
        # The series in the second term is created by its first failure, which increase() does not see. The
        # third term covers that case.
        expr: |
          sum by (job, instance) (increase(cairn_submission_duration_seconds_count{outcome="internal"}[10m])) > 0
            or sum by (job, instance) (increase(cairn_http_request_duration_seconds_count{code="500"}[10m])) > 0
            or sum by (job, instance) (cairn_http_request_duration_seconds_count{code="500"}
              unless last_over_time(cairn_http_request_duration_seconds_count{code="500"}[10m] offset 10m)) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} returns internal errors"
          description: >-
            An internal error indicates a bug or corrupt data and is never expected. The node logs each one at level ERROR.
            Save the log and report the problem. If the errors continue, drain the node.

  - name: cairn-partitions
    rules:
      - alert: CairnPartitionsWithoutLeader
        expr: max by (job) (cairn_partitions) - on (job) cairn:partitions_led:sum > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: >-
            The teams in these partitions can neither submit nor read. This has lasted longer than an election, so a
            majority of the replicas is down or unreachable. Start the nodes that "cairn partitions" lists for them or, if
            the controller has no leader either, those that CairnNodeDown names. Only if their disks are lost, see "cairn
            partitions recover --help". If "cairn status" shows no problem, Prometheus cannot reach the nodes: fix the
            scraping.
      - alert: CairnControllerWithoutLeader
        expr: min by (job) (cairn_raft_last_contact_seconds{group="controller"}) > 10
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The controller of {{ $labels.job }} has had no leader for {{ $value | humanizeDuration }}"
          description: >-
            Partitions with a leader keep serving, but hunts cannot be changed, failures are not repaired, and "cairn
            status" shows only the view of one node. A majority of the controller's voters (at most five nodes) is down or
            unreachable. Start the nodes that CairnNodeDown names, and do not restart any other. Only if their disks are
            lost, see "cairn operator raft recover --help".
      - alert: CairnLeadersUnstable
        # Transfers, by which Cairn balances and drains nodes, are not elections.
        expr: sum by (job, group) (increase(cairn_raft_elections_total[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.group }} of {{ $labels.job }} loses its leader frequently"
          description: >-
            Each election interrupts the affected teams for a second or more. The usual cause is a node that stalls because of
            a slow disk, swapping or packet loss. Compare the disk and process panels of the nodes, and drain the outlier.
      - alert: CairnReplicaCutOff
        expr: max by (job, instance) (cairn_raft_last_contact_seconds) > 15
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A replica on {{ $labels.instance }} has had no contact with its leader for {{ $value | humanizeDuration }}"
          description: >-
            If CairnPartitionsWithoutLeader or CairnControllerWithoutLeader also fires, resolve that first. Otherwise the
            leader cannot reach this node: check that the --cluster addresses are reachable in both directions. The replica
            catches up once the connection is restored.
      - alert: CairnTooFewReplicas
        expr: >-
          (cairn:partition_replicas:min < 3 or cairn:partition_replicas:min < max by (job) (cairn_desired_replicas))
          and on (job) count by (job) (up{job=~"cairn.*"} == 1) >= 3
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A partition of {{ $labels.job }} has only {{ $value }} replicas"
          description: >-
            One more failure may make the partition unavailable. The cluster replaces missing replicas after
            --reassign-after, but has not finished doing so. Find the partition with "cairn partitions". Undrain nodes where
            possible, check free disk space, and read the log of the controller leader ("cairn nodes" names it).
      - alert: CairnReplicaBehind
        expr: cairn:partition_entries_behind:max > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica of partition {{ $labels.partition }} of {{ $labels.job }} is {{ $value | humanize }} entries behind"
          description: >-
            The replica is not catching up, and adds no fault tolerance until it does. Find its node with "cairn
            partitions", and check that node's log, disk and other processes.
      - alert: CairnReplicasDiverged
        expr: sum by (job) (increase(cairn_replica_divergence_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Replicas of a partition of {{ $labels.job }} have different states"
          description: >-
            A consistency check found a divergence in the last hour. Responses now depend on which replica leads, and a
            snapshot can spread the wrong state. "cairn operator check-consistency" names the node that differs and the next steps:
            usually, move its leaderships away, copy its data directory, and rebuild its replica. This alert expires after
            an hour, so run the command again to confirm the repair.
      - alert: CairnTableOutdated
        # Compares with the version of a minute ago, because nodes are scraped at different times.
        expr: max by (job) (cairn_table_version offset 1m) - on (job) group_right () cairn_table_version > 0
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has an outdated partition table"
          description: >-
            The node is not receiving updates from the controller leader, so it forwards requests to former leaders and
            responds slowly or with 503. Check its log, /readyz?verbose, and whether its --cluster address is reachable. A
            restart is safe.

  - name: cairn-nodes
    rules:
      - alert: CairnNotScraped
        expr: absent(up{job=~"cairn.*"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no Cairn targets"
          description: >-
            There is no scrape job whose name begins with cairn, or the job has no targets. No other Cairn alert can fire
            until this is fixed.
      - alert: CairnNotAllScraped
        expr: |
          max by (job) (sum by (job, instance) (cairn_nodes{state!="left"}))
            - on (job) count by (job) (up{job=~"cairn.*"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus does not scrape {{ $value }} members of {{ $labels.job }}"
          description: >-
            Some members are not targets of the scrape job. Their disks and clocks are not monitored, and their replicas
            appear to be missing. Add them to the job, and remove the targets of nodes that have left.
      - alert: CairnNodeDown
        expr: up{job=~"cairn.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} is down"
          description: >-
            The process has exited, hangs or is unreachable. The other nodes continue and replace its replicas after
            --reassign-after. Read the end of its log before restarting it: exit code 70 means a disk or log failure, or
            that the cluster rejected the node. If the node is lost, first join a replacement under a new name and then run
            "cairn remove --node N --force", because only one of two members is a voter.
      - alert: CairnMajorityDown
        # Ignores the targets of nodes that have left.
        expr: |
          cairn:nodes_up:ratio <= 0.5
            unless on (job) (count by (job) (up{job=~"cairn.*"} == 1)
              > on (job) 0.5 * max by (job) (sum by (job, instance) (cairn_nodes{state!="left"})))
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of the nodes of {{ $labels.job }} are up"
          description: >-
            Partitions, and possibly the controller, have lost their quorum. They stop serving and resume automatically when
            enough nodes are back. Start as many nodes as possible with their data directories. Do not run "recover
            --accept-loss" while any disk can still be recovered.
      - alert: CairnMemberDown
        expr: max by (job) (cairn_nodes{state="down"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} have been down for 15 minutes"
          description: >-
            The cluster has marked them down and moved their replicas where possible. Restart them. If they are lost, first
            join replacements and then run "cairn remove --node N --force". If they are running, the other nodes cannot
            reach their --cluster address.
      - alert: CairnNodeRestarts
        expr: changes(process_start_time_seconds{job=~"cairn.*"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
          description: >-
            The node is in a crash loop. Its log shows the cause: a disk failure or rejection by the cluster (exit code 70),
            a panic, or an out-of-memory kill. Keep it stopped until the cause is found; a cluster of three continues with
            two nodes.
      - alert: CairnPeersUnreachable
        # An open breaker suppresses calls, so failed calls alone are not enough.
        expr: |
          (max by (job, instance) (cairn_breakers_open) > 0 or sum by (job, instance) (rate(cairn_node_unresponsive_total[5m])) > 0.5)
            unless on (job) cairn:nodes_up:ratio < 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach other nodes, although all are up"
          description: >-
            Calls to other members fail, or their circuit breakers are open. Prometheus reaches every node, so the network
            between the nodes is partitioned or a firewall blocks a --cluster address. The log of {{ $labels.instance }}
            names the members.
      - alert: CairnDiskSlow
        expr: cairn:log_fsync_duration_seconds:p99_5m > 0.1
        for: 8m # one slow minute affects the 5m window for six minutes
        labels: {severity: warning}
        annotations:
          summary: "The p99 fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: >-
            Every verdict waits for a majority of replicas to fsync. A node that is much slower than the others loses its
            leaderships automatically; if all are slow, players wait. Check whether the disk is shared, failing or full, and
            drain the node before repairing it.
      - alert: CairnDiskFull
        expr: cairn_disk_free_bytes < 1e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left"
          description: >-
            Below 256 MiB the node rejects uploads and transfers its leaderships. Below 64 MiB on most replicas, a partition
            serves only reads and deletions. Enlarge the disk, but never delete files in the data directory.
      - alert: CairnStoreFailing
        expr: max by (job, use) (cairn_external_store_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The store for {{ $labels.use }} of {{ $labels.job }} is failing"
          description: >-
            Uploads and downloads, or backups, fail. A photo that cannot be uploaded holds back the later guesses of its
            phone. "cairn status" names the nodes and the error. Check the service, the bucket and the credentials.
      - alert: CairnWritesLost
        expr: cairn_groups_with_lost_writes > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has acknowledged writes that the cluster has lost"
          description: >-
            Another node had forgotten them, as after a start from an old disk image. "cairn status" names the
            partitions. Tell the organizers of the hunts that were in play.
      - alert: CairnForeignCluster
        expr: cairn_foreign_cluster_seen > 0
        for: 3m # a single contact is reported for two minutes
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is in contact with nodes of another cluster"
          description: >-
            A node may have lost its disk and started a new cluster, where players find no hunts. Compare the cluster ids
            that "cairn status" or the log shows on each node, and delete nothing.
      - alert: CairnCertificateExpiring
        expr: >-
          (cairn_tls_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
          unless cairn_tls_certificate_expiry_timestamp_seconds - time() > cairn_tls_certificate_lifetime_seconds / 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: >-
            Browsers reject an expired certificate, so no player can connect. Replace the files of --tls-cert and --tls-key;
            the node reloads them. With --acme-domain, the node's log says why the renewal fails.
      - alert: CairnCertificateFailing
        expr: increase(cairn_tls_certificate_failures_total[30m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not reload or obtain its TLS certificate"
          description: >-
            The node keeps its previous certificate, if it has one. Its log has the reason: usually a key that does not match
            the certificate, a name or address that leads elsewhere, or a closed port 80.
      - alert: CairnClockOff
        expr: abs(cairn_clock_offset_seconds) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          description: >-
            The leader of a partition timestamps its submissions, so clock skew makes tie-breaks unfair. Beyond 250 ms the
            node cannot lead. Check its time synchronization (chronyc tracking, timedatectl). If all nodes but one show the
            same offset, that one node is wrong.
      - alert: CairnHuntDataLost
        # A node that restarts reports a corrupt file only once it has read it again.
        expr: max by (job) (max_over_time(cairn_hunt_lost_files[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no intact copy of a hunt's data"
          description: >-
            A hunt file, or the stored state of an idle hunt, is corrupt or missing on all running nodes. "cairn status"
            names the hunt. Start any nodes that are down, or put the file back with "cairn backup repair FILE", which
            loses no play. Keep the hunt.
      - alert: CairnHuntQuarantined
        # A replica that panics alone is rebuilt within seconds, and may then panic again.
        expr: max by (job, hunt) (max_over_time(cairn_hunt_quarantined[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Hunt {{ $labels.hunt }} on {{ $labels.job }} is quarantined"
          description: >-
            The hunt has met a bug in Cairn, and cannot be played if that affects all of its replicas. Its data is kept,
            and other hunts work. "cairn status" gives the hunt's id for this label, and the nodes' logs have the stack.
            Run a corrected version, or delete the hunt.
      - alert: CairnHuntTimeAhead
        expr: max by (job) (cairn_hunts_time_ahead) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The time of a hunt on {{ $labels.job }} is ahead of the clock"
          description: >-
            Its timers stand still, and it may be over early. "cairn status" names the hunt. Check the clocks, and
            then run "cairn hunt repair-time HUNT".
      - alert: CairnFilesRunOut
        expr: process_open_fds{job=~"cairn.*"} / process_max_fds{job=~"cairn.*"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: >-
            At the limit the node can neither accept connections nor write snapshots. Raise the limit (LimitNOFILE= in its
            unit, or ulimit -n) and restart it. A proxy that keeps fewer connections open helps without a restart.
      - alert: CairnClientsTurnedAway
        expr: sum by (job, instance) (rate(cairn_http_connections_closed_total{which="new"}[2m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} closes {{ $value | humanize }} new connections per second"
          description: >-
            The node is at its connection limit and no connection is idle, so players cannot connect. Send some of them to
            other nodes, or raise --connections and the file descriptor limit (LimitNOFILE= in its unit).
      - alert: CairnNodeCertificateExpiring
        expr: cairn_node_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The node certificate of {{ $labels.instance }} expires in less than 14 days"
          description: >-
            A node renews its certificate daily, for 30 days. This node's clock is weeks behind, or its log says why the
            renewal fails.
      - alert: CairnMediaMissing
        expr: max by (job, instance) (cairn_media_missing_files) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch {{ $value }} uploaded files"
          description: >-
            These files have fewer copies than their partitions have replicas. Check the node's disk space and its connection
            to its peers. If every replica reports a file as missing, it is lost and players cannot download it; upload it again.
      - alert: CairnBackupTooOld
        expr: max by (job) (cairn_backup_waiting_seconds) > 2 * (max by (job) (cairn_backup_interval_seconds) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has changes that have waited for a backup for two intervals"
          description: >-
            If the cluster's disks are lost now, so is everything since the last backup. "cairn backup list" shows the cause of
            the last failure. If there is none, check that every node has --backup-to: only the controller's leader takes backups.
      - alert: CairnBackupFailing
        expr: max by (job) (cairn_backup_failing) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The scheduled backups of {{ $labels.job }} are failing"
          description: >-
            A backup cannot be written, differs when it is read back, or older ones cannot be deleted. The earlier backups are
            kept. "cairn backup list" shows the cause.
      - alert: CairnBackupDamaged
        expr: max by (job) (cairn_backup_damaged_objects) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The stored backups of {{ $labels.job }} have {{ $value }} damaged objects"
          description: >-
            The destination has lost or changed data that has not been replaced, so some backups are incomplete. Check the
            storage, and run "cairn backup verify" on the newest backup.
      - alert: CairnBackupMismatch
        expr: max by (job) (cairn_backup_mismatches) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The destination of {{ $labels.job }} does not have the backups that the cluster has written"
          description: >-
            The destination has lost backups, or has backups of a clone or from after an old disk image. A restore may not give
            the latest data. "cairn status" says which it is, and what to do.
      - alert: CairnBackupIncomplete
        expr: min by (job) (cairn_backup_lost_files) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of {{ $labels.job }} lacks {{ $value }} uploaded files"
          description: >-
            The cluster has no copy of these files. The log of the controller's leader names them. Start the nodes that are
            down, check --media, or upload the files again.
      - alert: CairnDrainForgotten
        expr: max by (job) (cairn_nodes{state="draining"}) > 0
        for: 4h
        labels: {severity: info}
        annotations:
          summary: "A node of {{ $labels.job }} has been draining for hours"
          description: >-
            A draining node leads no partitions, which adds load to the others. If its maintenance is over, run "cairn
            undrain --node N". If it is leaving, "cairn partitions" shows the replicas that it still holds.
      - alert: CairnVersionsDiffer
        expr: count by (job) (count by (job, version) (cairn_build_info)) > 1
        for: 2h
        labels: {severity: info}
        annotations:
          summary: "The nodes of {{ $labels.job }} run {{ $value }} versions"
          description: >-
            An upgrade is incomplete. The cluster works, but new features stay disabled until every node is upgraded. Drain,
            restart and undrain the nodes that "cairn nodes" shows with the older version.

# For servers that Prometheus scrapes under the job name "orders".
groups:
  - name: flotilla
    rules:
      - alert: FlotillaServerDown
        expr: up{job="orders"} == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          remedy: Start the server with its disk mounted. If the disk is lost, flotilla status gives the remedy.
      # Discovery drops the target of a pod that is gone or has no address, so the rule above cannot see it. While one
      # server is left, it reports the others as problems.
      - alert: FlotillaNoServer
        expr: absent(up{job="orders"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Prometheus finds no server to scrape
          remedy: Check that the pods exist and can be scheduled, and that their volumes are attached.
      - alert: FlotillaGroupStopped
        expr: flotilla_replicas_leaderless > 0 or flotilla_replicas{role="quarantined"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has replicas that know no leader, or have failed"
          remedy: flotilla status names the groups, and says whether they still have a majority.
      - alert: FlotillaServerNotReady
        expr: flotilla_server_ready == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          remedy: flotilla status gives the reason and the remedy.
      - alert: FlotillaProblem
        expr: flotilla_server_problems > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has a problem"
          kinds: >-
            {{ range printf "max_over_time(flotilla_server_has_problem{instance=%q}[2m]) > 0" $labels.instance | query }}{{ .Labels.kind }} {{ end }}
          remedy: flotilla status gives the reason and the remedy.
      - alert: FlotillaReplicasDiffer
        expr: flotilla_server_differing_groups > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has found replicas whose states differ"
          remedy: flotilla status names the groups and the servers. Fix the cause, and run flotilla rebuild.
      - alert: FlotillaClockWrong
        expr: abs(flotilla_server_clock_offset_seconds) > 5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "the clock of {{ $labels.instance }} differs from those of the other servers"
          remedy: Synchronize the clocks, for example with NTP.
      - alert: FlotillaWarning
        expr: flotilla_server_warnings > 0
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} has a warning"
          remedy: flotilla status lists it.
      - alert: FlotillaWorkWaits
        expr: flotilla_shards_timers_overdue_seconds > 10 or flotilla_shards_events_oldest_seconds > 60 or flotilla_shards_messages_oldest_seconds > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "timers, events or messages wait on {{ $labels.instance }}"
          remedy: flotilla events names their keys and last errors.
      - alert: FlotillaDiskLow
        expr: flotilla_log_free_bytes < 2 * 1024^3 or (flotilla_state_free_bytes >= 0) < 2 * flotilla_state_reserve_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is low on disk space"
          remedy: Enlarge the disk, or add a server.
      - alert: FlotillaCertificateExpires
        expr: flotilla_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within two days"
          remedy: Replace the certificate and its key.

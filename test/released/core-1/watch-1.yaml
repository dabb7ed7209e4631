# Watches two clusters, and tells those on call what is wrong:
#   npx lightcone watch --config examples/watch.yaml
# The addresses are examples. Every field: docs/reference/watch.md
watch: 1

clusters:
  orders:
    servers:
      - postgres://watcher@10.0.0.1:5432
      - postgres://watcher@10.0.0.2:5432
    passwordVariable: WATCHER_PASSWORD
    # Encrypts every connection. For an authority of your own, add caFile; for a client certificate, certificateFile and keyFile.
    tls: { verify: full }
    # May write: numbers below the name `lightcone`, and the table `cluster_status`.
    canary: true
    statusTable: true
  keys:
    servers:
      - https://10.0.0.1:2379
      - https://10.0.0.2:2379
      - https://10.0.0.3:2379

# A page for people, metrics for Prometheus, and health, for other machines too.
http:
  port: 9100
  host: 0.0.0.0
  tokenVariable: WATCH_TOKEN
  url: https://watch.example.org

alerts:
  to:
    alertmanager: { url: "http://10.0.0.9:9093" }
    slack: { urlVariable: SLACK_URL }
  silences:
    - { node: "10.0.0.3:2379", until: "2027-01-31T12:00:00Z" }
  rules:
    old-data: { measure: staleness_seconds, over: 5, forMs: 30000, severity: ticket, link: "https://wiki.example.org/old-data" }
  objective: { share: 0.999, withinMs: 500 }

# For `lightcone watch export` after an incident.
recording:
  folder: seen
  hours: 24
  megabytes: 256

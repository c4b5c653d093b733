# Scrapes the trial cluster of docs/operations.md. Paths are relative to this file.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: flotilla-kv
    scheme: https
    tls_config: { ca_file: pki/ca.pem }
    authorization: { credentials_file: pki/client-read.token }
    static_configs:
      - targets: [127.0.0.1:7002, 127.0.0.1:7012, 127.0.0.1:7022]

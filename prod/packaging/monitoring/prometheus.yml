# Prometheus' configuration for one Quorate cluster. List the cluster's programs
# in targets.yml.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

#alerting:
#  alertmanagers:
#    - static_configs:
#        - targets: ["127.0.0.1:9093"]

scrape_configs:
  - job_name: quorate
    file_sd_configs:
      - files: [targets.yml]
    relabel_configs:
      - source_labels: [job]
        regex: mesos-master|mesos-agent|marathon|chronos
        action: keep
    # For a secured cluster, enable these lines, and put a master's address in
    # the last one. Agents are then read through it, and get no password.
    #  - {source_labels: [__address__], target_label: instance}
    #  - source_labels: [job, __address__]
    #    regex: mesos-agent;(.*)
    #    target_label: __param_agent
    #  - source_labels: [job]
    #    regex: mesos-agent
    #    target_label: __metrics_path__
    #    replacement: /ui/agent/metrics
    #  - source_labels: [job]
    #    regex: mesos-agent
    #    target_label: __address__
    #    replacement: 127.0.0.1:5050
    # For a secured cluster, copy the directory `prometheus` that
    # `mesos security init` writes next to this file, and enable these lines.
    #scheme: https
    #tls_config:
    #  ca_file: prometheus/ca.pem
    #basic_auth:
    #  username: prometheus
    #  password_file: prometheus/password

  # These have neither TLS nor a password.
  - job_name: quorate-bridges
    file_sd_configs:
      - files: [targets.yml]
    relabel_configs:
      - source_labels: [job]
        regex: marathon-dns|marathon-haproxy|haproxy
        action: keep

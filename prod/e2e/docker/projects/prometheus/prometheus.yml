scrape_configs:
  - job_name: web
    scrape_interval: 2s
    dns_sd_configs: [{names: [web], type: A, port: 80, refresh_interval: 2s}]

scrape_configs:
  - job_name: node
    http_sd_configs:
      - url: https://host3:7400/v1/keys/prometheus/node
        refresh_interval: 5s
        tls_config:
          ca_file: /etc/targets-tls/ca.pem
          cert_file: /etc/targets-tls/cert.pem
          key_file: /etc/targets-tls/key.pem

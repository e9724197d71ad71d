global:
  checkNewVersion: false
  sendAnonymousUsage: false
entryPoints:
  web:
    address: ":80"
providers:
  http:
    endpoint: https://host3:7400/v1/keys/traefik
    pollInterval: 2s
    tls:
      ca: /etc/targets-tls/ca.pem
      cert: /etc/targets-tls/cert.pem
      key: /etc/targets-tls/key.pem

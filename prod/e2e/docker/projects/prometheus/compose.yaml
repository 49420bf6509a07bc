x-common: &common
  image: $IMAGE
  restart: always
  environment: [RELEASE]
services:
  prometheus:
    <<: *common
    command: prometheus --config.file=/prometheus.yml --storage.tsdb.path=/data
    ports: ["9090:9090"]
    volumes: ["./prometheus.yml:/prometheus.yml", "samples:/data"]
  web:
    <<: *common
    command: sh -c 'echo release $$RELEASE > /tmp/metrics; busybox httpd -f -h /tmp'
    init: true
    expose: [80]
    labels: ["traefik.http.routers.web.rule=Host(`web.example.test`)"]
    deploy: {replicas: 3, endpoint_mode: dnsrr}
  traefik:
    image: traefik
    command: --providers.docker
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
volumes:
  samples:

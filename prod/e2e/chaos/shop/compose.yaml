# Nothing here is tuned: the services have Compose's default settings.
name: shop

include:
  - path: [postgres/compose.yaml, postgres.override.yaml]

x-service: &service
  image: ${IMAGE:?}
  restart: always

services:
  front:
    <<: *service
    command: /usr/sbin/nginx
    stop_signal: SIGQUIT
    environment: {VERSION: "${FRONT:?}"}
    volumes: [./nginx.conf:/etc/nginx/nginx.conf:ro]
    deploy: {replicas: 3}
    healthcheck: &check
      test: [CMD, busybox, wget, -qO-, "http://127.0.0.1:8000/health"]
      interval: 5s
    depends_on: [api, plain]
    expose: [8000]
    labels: {HAPROXY_0_VHOST: shop.test, HAPROXY_0_ACME: "true"}

  api:
    <<: *service
    command: python3 /server.py api ${API:?} 0
    volumes: [./server.py:/server.py:ro]
    deploy: {replicas: 3}
    healthcheck: *check

  # It has no health check, and listens only after its minimum uptime.
  plain:
    <<: *service
    command: python3 /server.py plain ${PLAIN:?} 7
    volumes: [./server.py:/server.py:ro]
    ports: ["8001:8000"]
    deploy: {replicas: 2}

  db:
    <<: *service
    command: sh /database.sh
    user: postgres
    stop_signal: SIGINT
    volumes: [rows:/var/lib/postgresql, ./database.sh:/database.sh:ro]
    ports: ["5433:5432"]

volumes:
  rows:

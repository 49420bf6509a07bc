# A site that stores orders, made of busybox. Nothing here is tuned.
name: shop

x-service: &service
  image: ${IMAGE:?}
  init: true

services:
  web:
    <<: *service
    command: httpd -f -h /site
    volumes: [./order.sh:/site/cgi-bin/order:ro]
    ports: ["8088:80"]
    deploy: {replicas: 3}
    depends_on:
      migrate: {condition: service_completed_successfully}

  migrate:
    <<: *service
    command: sh /schema.sh
    volumes: [./schema.sh:/schema.sh:ro]
    depends_on:
      db: {condition: service_healthy}

  report:
    <<: *service
    command: sh -c 'wget -qO- db/cgi-bin/table/health && grep ^VERSION= /order.sh'
    volumes: [./order.sh:/order.sh:ro]
    x-schedule: {cron: 0 3 29 2 *, timezone: Europe/Berlin}

  db:
    <<: *service
    command: httpd -f -h /db
    volumes: [./table.sh:/db/cgi-bin/table:ro, rows:/db/tables]
    healthcheck:
      test: wget -qO- 127.0.0.1/cgi-bin/table/health
      interval: 3s
      start_period: 1m

volumes:
  rows:

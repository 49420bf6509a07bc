# A site that counts orders. docs/tutorial.md builds one image for all of its
# services. With REGISTRY, they pull the images that images.sh has pushed there.
name: shop

x-replicated: &replicated
  deploy:
    replicas: 3
    update_config: {order: start-first}
  healthcheck:
    test: [CMD, curl, -fsS, "http://127.0.0.1:8000/health"]
    interval: 3s
    start_period: 1m

services:
  proxy:
    <<: *replicated
    image: ${REGISTRY:-shop}${REGISTRY:+/nginx}
    command: /usr/sbin/nginx
    stop_signal: SIGQUIT
    volumes: [./nginx.conf:/etc/nginx/nginx.conf:ro]
    networks: [front]
    depends_on: [web]
    expose: [8000]
    labels:
      HAPROXY_0_VHOST: ${SITE:?}
      HAPROXY_0_ACME: "true"
      HAPROXY_0_REDIRECT_TO_HTTPS: "true"

  web:
    <<: *replicated
    build: .
    image: ${REGISTRY:-shop}${REGISTRY:+/python}
    command: python3 /web/server.py
    user: www-data
    volumes: [./web:/web:ro]
    secrets: [password]
    networks: [front, back]
    depends_on:
      migrate: {condition: service_completed_successfully}
      cache: {condition: service_started}

  migrate:
    image: ${REGISTRY:-shop}${REGISTRY:+/postgresql}
    command:
      - sh
      - -c
      - PGPASSWORD=$$(cat /run/secrets/password)
        psql -h db -1 -v ON_ERROR_STOP=1 -f /schema.sql
    user: postgres
    volumes: [./schema.sql:/schema.sql:ro]
    secrets: [password]
    networks: [back]
    depends_on:
      db: {condition: service_healthy}

  db:
    image: ${REGISTRY:-shop}${REGISTRY:+/postgresql}
    command:
      - sh
      - -ec
      - |
        PATH=/usr/lib/postgresql/15/bin:$$PATH
        if [ ! -d $$PGDATA ]; then
          initdb --pwfile=/run/secrets/password --auth-host=scram-sha-256
          echo 'host all all all scram-sha-256' >> $$PGDATA/pg_hba.conf
        fi
        exec postgres -h '*' -k /tmp
    user: postgres
    environment: {PGDATA: /var/lib/postgresql/data}
    stop_signal: SIGINT
    volumes: [rows:/var/lib/postgresql]
    secrets: [password]
    networks: [back]
    healthcheck:
      test: [CMD, /usr/lib/postgresql/15/bin/pg_isready, -h, 127.0.0.1]
      interval: 3s
      start_period: 2m

  cache:
    image: ${REGISTRY:-shop}${REGISTRY:+/redis}
    command: [redis-server, --protected-mode, "no", --save, ""]
    user: redis
    networks: [back]

networks:
  front:
  back:

volumes:
  rows:

secrets:
  password: {external: true}

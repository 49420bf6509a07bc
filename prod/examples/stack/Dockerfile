FROM debian:12
RUN apt-get update && apt-get install -y --no-install-recommends \
    curl nginx postgresql python3-psycopg2 python3-redis redis-server

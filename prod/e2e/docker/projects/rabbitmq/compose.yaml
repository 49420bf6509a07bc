x-common: &common
  image: $IMAGE
  restart: always
  init: true
  environment:
    RELEASE:
    HOME: /var/lib/rabbitmq
    RABBITMQ_LOGS: "-"
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: +S 1 +sbwt none
  ulimits: {nofile: 4096}
  # Erlang refuses a cookie that others can read.
  command: >
    sh -ec 'chown rabbitmq ~/.erlang.cookie ~/mnesia; chmod 400 ~/.erlang.cookie;
    exec setpriv --reuid=rabbitmq --regid=rabbitmq --clear-groups
    /usr/lib/rabbitmq/bin/rabbitmq-server'
services:
  one:
    <<: *common
    hostname: one
    volumes:
      - one:/var/lib/rabbitmq/mnesia
      - ./cookie:/var/lib/rabbitmq/.erlang.cookie
    deploy: {placement: {constraints: [node.hostname == host1]}}
  two:
    <<: *common
    hostname: two
    volumes:
      - two:/var/lib/rabbitmq/mnesia
      - ./cookie:/var/lib/rabbitmq/.erlang.cookie
      - ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf
    depends_on: [one]
    deploy: {placement: {constraints: [node.hostname == host2]}}
volumes:
  one:
  two:

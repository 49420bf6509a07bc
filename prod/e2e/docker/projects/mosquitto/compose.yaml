x-common: &common
  image: $IMAGE
  restart: always
  environment: [RELEASE]
services:
  broker:
    <<: *common
    command: mosquitto -c /mosquitto/mosquitto.conf
    user: "1000"
    ports: [{target: 1883, published: 1883, mode: host}]
    volumes: ["./config:/mosquitto:ro", "messages:/messages"]
    deploy: {placement: {constraints: [node.hostname == host2]}}
  client:
    <<: *common
    command: cat
    stdin_open: true
    init: true
    deploy: {placement: {constraints: [node.hostname == host1]}}
volumes:
  messages:

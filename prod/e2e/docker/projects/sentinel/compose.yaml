# Redis and Sentinel rewrite their files, so each starts from a copy.
x-common: &common
  image: $IMAGE
  restart: always
  environment: [RELEASE]
  working_dir: /data
  entrypoint: [sh, -c, 'cp -n /first.conf own.conf; exec "$$0" own.conf']
  command: [redis-server]
services:
  master:
    <<: *common
    volumes: ["master:/data", "./master.conf:/first.conf:ro"]
    deploy: {placement: {constraints: [node.hostname == host1]}}
  replica:
    <<: *common
    depends_on: [master]
    volumes: ["replica:/data", "./replica.conf:/first.conf:ro"]
    deploy: {placement: {constraints: [node.hostname == host2]}}
  sentinel:
    <<: *common
    command: [redis-sentinel]
    depends_on: [replica]
    volumes: ["sentinel:/data", "./sentinel.conf:/first.conf:ro"]
    deploy: {replicas: 3, placement: {max_replicas_per_node: 2}}
volumes:
  master:
  replica:
  sentinel: {name: "sentinel_state-{{.Task.Slot}}"}

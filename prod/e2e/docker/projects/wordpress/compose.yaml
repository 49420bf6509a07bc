x-common: &common
  image: $IMAGE
  restart: always
  environment: [RELEASE]
services:
  web:
    <<: *common
    command: apache2ctl -D FOREGROUND
    init: true
    ports: ["8080:80"]
    depends_on: {db: {condition: service_healthy}}
    volumes:
      - ./config.php:/etc/wordpress/config-default.php
      - ./site.conf:/etc/apache2/sites-available/000-default.conf
    deploy: {placement: {constraints: [node.hostname == host1]}}
  db:
    <<: *common
    command: >
      mariadbd --user=mysql --bind-address=0.0.0.0 --init-file=/init.sql
      --socket=/tmp/socket --pid-file=/tmp/pid
    healthcheck: {test: mariadb --host=db --user=wp --password=wp wp -e 'do 1'}
    volumes: ["rows:/var/lib/mysql", "./init.sql:/init.sql"]
    deploy: {placement: {constraints: [node.hostname == host2]}}
volumes:
  rows:

# Serves a backup that was restored as /trial/rows, also that of a standby.
name: trial

services:
  db:
    extends: {file: postgres/trial.yaml, service: db}
    image: ${IMAGE:?}
    ports: ["5434:5432"]

volumes:
  rows:

name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          # The number of commits chooses the slice of seeds.
          fetch-depth: 0
          persist-credentials: false
      - name: Run the tests and the lint in the build container
        env:
          # A skip fails here, so the tests need every right.
          QUORATE_CONTAINER_FLAGS: --privileged --cgroupns=host --volume=/tmp
        # Tests mount overlays in the cache and in /tmp, so both are volumes.
        run: |
          .devcontainer/enter.sh sudo --set-home \
            sh -c 'rm -rf ~/.cache && ln -s /cache ~/.cache && .ci/run'

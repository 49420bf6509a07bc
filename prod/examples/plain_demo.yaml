# The demo for a machine that cannot run containers: three web servers and a
# counter of their visits, as plain processes. `./dev up --demo` copies this file
# to .local/demo, and fills in the ports and the directory of the site.
id: /demo
apps:
  - id: web
    cmd: |
      mkdir bin && busybox --install -s bin
      export PATH="$PWD/bin:$PATH" NAME="process $$"
      exec httpd -f -p "127.0.0.1:$PORT0" -h "$SITE"
    env:
      VERSION: "${var.version}"
      SITE: "@SITE@"
      COUNTER: "127.0.0.1 @COUNTER_PORT@"
    instances: 3
    cpus: 0.1
    mem: 32
    portDefinitions: [{port: @PORT@}]
    healthChecks: [{protocol: TCP, intervalSeconds: 2, timeoutSeconds: 1}]
    labels: {HAPROXY_GROUP: external}
    dependencies: [/demo/counter]

  - id: counter
    role: demo
    # Each connection adds a line to the file, and gets the number of lines.
    cmd: >-
      exec busybox nc -ll -p "$PORT0" 127.0.0.1
      -e sh -c 'echo >> data/visits; wc -l < data/visits'
    cpus: 0.1
    mem: 32
    portDefinitions: [{port: @COUNTER_PORT@}]
    labels: {HAPROXY_GROUP: external}
    container:
      type: MESOS
      volumes: [{containerPath: data, mode: RW, persistent: {size: 16}}]

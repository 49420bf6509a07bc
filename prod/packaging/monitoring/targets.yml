# Every process of the cluster, also the standbys. Prometheus notices changes of
# this file. Keep the labels, and delete the programs that you do not run.
# These are the addresses of `./dev up`.

- labels: {job: mesos-master}
  targets: ["127.0.0.1:5050", "127.0.0.1:5052", "127.0.0.1:5054"]
- labels: {job: mesos-agent}
  targets: ["127.0.0.1:5051", "127.0.0.1:5053"]
- labels: {job: marathon}
  targets: ["127.0.0.1:8080"]
- labels: {job: chronos}
  targets: ["127.0.0.1:4400"]

# The --stats_address and --stats_port of marathon-haproxy.
- labels: {job: haproxy}
  targets: ["127.0.0.1:8001"]

# The --metrics_address of these programs.
#- labels: {job: marathon-haproxy}
#  targets: ["10.0.0.1:8124"]
#- labels: {job: marathon-dns}
#  targets: ["10.0.0.1:8123"]

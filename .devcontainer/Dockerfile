# The build container. Its context is the directory third_party.
ARG BASE=debian:12
FROM $BASE

COPY debian-packages.txt /tmp/
# ./dev installs the other groups when a command needs them.
RUN groups='build|library|containers|cluster|client|go|service|browser|package|mutate|lint|devcontainer' \
  && apt-get -q update \
  && DEBIAN_FRONTEND=noninteractive apt-get -q install -y --no-install-recommends \
    $(awk "\$1 ~ /^($groups)\$/ { print \$2 }" /tmp/debian-packages.txt) \
  && apt-get clean \
  && git config --system safe.directory /quorate \
  && echo 'ALL ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/quorate

ENV LANG=C.UTF-8
WORKDIR /quorate

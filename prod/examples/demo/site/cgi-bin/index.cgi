#!/bin/sh
# A plain nc would close its side at once, and a proxy may then drop the answer.
ask_counter() { nc -w 2 ${COUNTER:-counter 7000} -e sh -c 'cat >&3' 3>&1; }

if ! visit=$(ask_counter) || [ -z "$visit" ]; then
  printf 'HTTP/1.1 503 Service Unavailable\r\n\r\nThe counter does not answer.\n'
  exit
fi
printf 'Content-Type: text/plain\r\n\r\n'
echo "Hello from ${NAME:-$(hostname)}, version $VERSION. This is visit $visit."

#!/bin/bash
# The tasks that move, back up and restore volumes. Marathon sends this text
# with each of them, in VOLUME_SCRIPT.
#
#   volume_task.sh ACTION [NAME DIRECTORY]...
#
# Marathon reads these lines from the standard output:
#
#   progress DONE TOTAL     in bytes
#   backup ID               a backup that is kept, or the one being restored
#   error TEXT              the reason for a failure
#
# No action writes to a directory that an app uses.

set -Eeuo pipefail
shopt -s inherit_errexit
umask 077
export LC_ALL=C PATH=$PATH:/usr/bin:/usr/sbin
# A full disk may have no room for the error, so it has its own status.
readonly FULL_DISK=28
readonly SPARE_BYTES=$((16 << 20))
readonly MAX_LIVE_PASSES=4
exec 9>&1

say() { echo "$*" >&9 || true; }

fail() {
  local text=${1//$'\n'/ }
  say "error ${text:0:1500}"
  exit "${2:-1}"
}
trap 'fail "the command failed: $BASH_COMMAND" $?' ERR

need() {
  local package
  for package; do
    hash "$package" || fail "$package is not installed; run 'apt install $*'"
  done
}

require_space() {
  local free
  free=$(df --output=avail -B1 "$1" | tail -n 1)
  ((free >= $2 + SPARE_BYTES)) ||
    fail "the target disk is too full: it has $((free >> 20)) MiB free, and \
needs $((($2 + SPARE_BYTES) >> 20)); free some space, or choose another agent"
}

# An app may delete a file while du looks at it.
bytes_in() { { du -sxB1 "$1" || true; } | cut -f 1; }

# Moving

# Both ends prove that they have the key. TLS 1.3 would let a server present a
# certificate instead.
tunnel() {
  exec stunnel4 -fd 3 4<<<"volume:$VOLUME_KEY" 3< <(
    printf '%s\n' 'syslog = no' 'debug = err' 'foreground = yes' 'pid =' "$@" \
      'PSKsecrets = /dev/fd/4' 'sslVersion = TLSv1.2' \
      'ciphers = PSK-AES128-GCM-SHA256'
  )
}

action_connect() { tunnel 'client = yes' "connect = $VOLUME_SOURCE"; }

# The chroot keeps an app from leading rsync out of its volume with a link.
action_serve() {
  need rsync stunnel4
  local i pass
  {
    printf '%s\n' 'read only = yes' 'numeric ids = yes' 'munge symlinks = no' \
      'reverse lookup = no' 'log file = /dev/null'
    if ((EUID == 0)); then
      printf '%s\n' 'use chroot = yes' 'uid = 0' 'gid = 0'
    else
      echo 'use chroot = no'
    fi
    for i in "${!directories[@]}"; do
      export "VOLUME_DIRECTORY_$i=${directories[i]}"
      printf '%s\n' "[data$i]" "path = %VOLUME_DIRECTORY_$i%"
      for pass in live final; do
        printf '%s\n' "[$pass$i]" 'path = %VOLUME_WORK%/survey' \
          "pre-xfer exec = $SELF survey_$pass $i \"\$VOLUME_DIRECTORY_$i\""
      done
    done
  } >rsyncd.conf
  mkdir survey
  tunnel '[volume]' "accept = ${VOLUME_SOURCE##*:}" \
    "exec = $(command -v rsync)" 'execArgs = rsync --daemon --config=rsyncd.conf'
}

# A hash of the names, types, owners, modes, sizes, times and link targets.
fingerprint() {
  find "$1" -type f -printf '%P f %U %G %m %s %Ts\0' -o \
    -printf '%P %y %U %G %m %l\0' | sort -z -S 16M | sha256sum
}

list_changes() {
  : >survey/changed
  [[ -e mark$1 ]] || return 0
  find "$2" -ignore_readdir_race -type f -cnewer "mark$1" -printf '%P\0' |
    sort -z -S 16M >survey/changed
}

# rsync skips a file whose size and time are equal, which misses writes within
# one tick of the clock, or to a mapped page that is already dirty. After the
# pause and the sync, every write makes its file newer than the mark.
action_survey_live() {
  touch next-mark
  list_changes "$@"
  mv next-mark "mark$1"
  sleep 0.02
  sync -f "$2"
  bytes_in "$2" >survey/bytes
}

action_survey_final() {
  list_changes "$@"
  fingerprint "$2" >survey/fingerprint
}

report_rsync() {
  local bytes last=-1
  while IFS=$' \n' read -r -d $'\r' bytes _; do
    [[ $bytes =~ ^[0-9]+$ && $SECONDS != "$last" ]] || continue
    last=$SECONDS
    say "progress $bytes $1"
  done
}

# Makes the directory with the index $2 equal to its source.
copy_pass() {
  local pass=$1 i=$2 errors status=0 total=0 deadline=$((SECONDS + 20))
  export RSYNC_CONNECT_PROG="exec $SELF connect"
  until errors=$(rsync -rI "source::$pass$i/" survey/ 2>&1); do
    [[ $errors != *'No space left'* ]] || exit "$FULL_DISK"
    # The server may not listen yet. A survey that has run cannot be repeated.
    [[ $errors == *'Connection refused'* && $SECONDS -lt $deadline ]] ||
      fail "cannot read from the source at $VOLUME_SOURCE: $errors"
    sleep 0.1
  done
  if [[ $pass == live && ! -e started$i ]]; then
    total=$(<survey/bytes)
    require_space "${directories[i]}" "$total"
    touch "started$i"
  fi
  cd "${directories[i]}"
  # Only paths that find has seen here are removed, so none leads through a link.
  find . -type f -printf '%P\0' | sort -z -S 16M |
    comm -z -12 - "$VOLUME_WORK/survey/changed" | xargs -0 -r rm -f --
  errors=$({
    trap - ERR
    rsync -aHAXSW --super --numeric-ids --delete --modify-window=-1 \
      --timeout=300 --info=progress2 --no-human-readable "source::data$i/" . |
      report_rsync "$total"
  } 2>&1) || status=$?
  cd "$VOLUME_WORK"
  [[ $errors != *'No space left'* && $errors != *'quota exceeded'* ]] ||
    exit "$FULL_DISK"
  # 23 and 24 are for files that have shrunk or vanished while the app runs.
  [[ $status == 0 || $pass$status == live2[34] ]] || fail "rsync failed: $errors"
  sync -f "${directories[i]}"
}

# Repeats the copy for as long as that shortens the last one.
action_copy() {
  need rsync stunnel4
  local i n start took before=$((1 << 40))
  for ((n = 0; n < MAX_LIVE_PASSES; n++)); do
    start=$SECONDS
    for i in "${!directories[@]}"; do copy_pass live "$i"; done
    took=$((SECONDS - start))
    ((took > 2 && took * 2 < before)) || break
    before=$took
  done
}

action_finish() {
  local i
  for i in "${!directories[@]}"; do
    copy_pass final "$i"
    [[ $(fingerprint "${directories[i]}") == "$(<survey/fingerprint)" ]] ||
      fail "the copy differs from its source; stop whatever else writes to it"
  done
}

# Backups. Each volume of an instance is one snapshot, and the snapshots of a
# backup count only once they have the tag "complete".

fail_restic() {
  case $1 in
    *'wrong password'*)
      fail "the password does not open the repository; name the right one \
with --secret or --password_file" ;;
    *'no space left'* | *'quota exceeded'*)
      fail "the target disk is full; free some space: $1" "$FULL_DISK" ;;
    *'unable to open config file'*)
      fail "this agent finds no repository; check --repository: $1" ;;
    *'verification failed'* | *'invalid data'* | *'contains errors'* | \
      *'not found in'* | *'hash does not match'* | *StreamPack*)
      fail "the backup is damaged; restore an earlier one with --backup=ID, \
and make new ones in another repository: $1" ;;
    *) fail "restic failed: $1" ;;
  esac
}

# restic ignores the final line break of a password file, so a secret that was
# set from that file must be the same password.
[[ -z ${VOLUME_PASSWORD-} ]] || export RESTIC_PASSWORD=${VOLUME_PASSWORD%$'\n'}

# Leaves restic's complaints in `errors`.
try_restic() {
  { errors=$(trap - ERR && restic --no-cache "$@" 2>&1 >&8); } 8>&1
}

run_restic() { try_restic "$@" || fail_restic "$errors"; }

# Writes the file "snapshots", oldest first, with the tags as members.
read_snapshots() {
  need restic jq
  if ! try_restic snapshots --no-lock --json >listing; then
    [[ $errors == *'unable to open config file'* && -n ${VOLUME_INIT-} ]] ||
      fail_restic "$errors"
    run_restic init >/dev/null
    echo '[]' >listing
  fi
  # restic only warns of a snapshot that it cannot read, which may be the latest.
  [[ $errors != *'could not load'* && $errors != *gnoring* ||
    $VOLUME_BACKUP != latest ]] || fail_restic "invalid data: $errors"
  jq 'map({id, hostname} + ([.tags[]? | split("=") | {(.[0]): (.[1] // true)}]
    | add)) | sort_by(.backup)' listing >snapshots
}

query() {
  jq -r "def own: map(select(.series == env.VOLUME_SERIES));
    def ids: map(select(.complete).backup) | unique; $1" snapshots
}

# $1 is "stopped" if nothing writes to the volumes, and otherwise "live" or
# "warm-up". restic trusts the times of files only within one host name, so a
# stopped volume is never compared with a snapshot that raced with its app.
upload() {
  local i directory status
  read_snapshots
  for i in "${!directories[@]}"; do
    directory=${directories[i]} status=0
    # An app must not lead restic out of its volume with a link.
    if [[ $1 != stopped ]] && ((EUID == 0)); then
      mount --bind -o ro,nosymfollow "$directory" "$directory"
      sync -f "$directory"
    fi
    local parent=()
    if [[ $1 == warm-up ]]; then
      mapfile -t parent < <(NAME=${names[i]} query \
        'own | map(select(.volume == env.NAME))[-1:][] | "--parent=" + .id')
    fi
    cd "${directory%/*}/"
    RESTIC_PROGRESS_FPS=1 try_restic backup --json "--host=$1" "${parent[@]}" \
      "--tag=series=$VOLUME_SERIES,backup=$VOLUME_BACKUP,volume=${names[i]}" \
      "./${directory##*/}" > >(jq -rR --unbuffered 'fromjson? |
        select(.bytes_done) | "progress \(.bytes_done) \(.total_bytes // 0)"') ||
      status=$?
    cd "$VOLUME_WORK"
    # 3 is for unreadable files. Those that a running app has deleted are fine.
    if [[ $status == 3 && $1 != stopped ]] &&
      ! grep -qvE '"Err":2\}|no such file|^Warning: at least' <<<"$errors"; then
      continue
    fi
    [[ $status == 0 || $1$status == warm-up3 ]] || fail_restic "$errors"
  done
}

upload_beside_app() {
  if ((EUID == 0)) && [[ -z ${VOLUME_UNSHARED-} ]]; then
    unshare --mount true ||
      fail "a backup needs the capability SYS_ADMIN, which tasks lack here"
    VOLUME_UNSHARED=1 exec unshare --mount bash script "$action" "${@:2}"
  fi
  upload "$1"
}

action_warm_up() { upload_beside_app warm-up "$@"; }
action_upload_live() { upload_beside_app live "$@"; }
action_upload() { upload stopped; }

# Completes the new backup, and only then forgets old and unfinished ones.
action_seal() {
  local doomed
  run_restic unlock >/dev/null
  run_restic check >/dev/null
  run_restic tag --add=complete "--tag=backup=$VOLUME_BACKUP" \
    --host=stopped --host=live >/dev/null
  read_snapshots
  local complete='map(select(.complete and .backup == env.VOLUME_BACKUP))'
  [[ $(query "$complete | length") == "${#names[@]}" ]] ||
    fail "the repository lacks a snapshot that was just written"
  query 'own | ids | sort_by(. == env.VOLUME_BACKUP)
    | .[0 - (env.VOLUME_KEEP | tonumber):][]' >kept
  mapfile -t doomed < <(KEPT=$(<kept) query 'own[] | select(.complete and
    (.backup | IN(env.KEPT | split("\n")[])) | not).id')
  ((${#doomed[@]} == 0)) || run_restic forget --prune "${doomed[@]}" >/dev/null
  tail -n 100 kept | sed 's/^/backup /'
}

# A snapshot holds one directory, whose content becomes that of $2.
download() {
  local total top reporter status=0 staging=$2/.restoring-$1
  run_restic stats --no-lock --json "$1" >size
  total=$(jq .total_size size)
  require_space "$2" "$total"
  [[ ! -d $2/lost+found ]] || rmdir "$2/lost+found"
  mkdir "$staging"
  while sleep 1; do say "progress $(bytes_in "$2") $total"; done &
  reporter=$!
  try_restic restore --no-lock --verify "--target=$staging" "$1" >/dev/null ||
    status=$?
  kill "$reporter"
  ((status == 0)) || fail_restic "$errors"
  top=$(find "$staging" -mindepth 1 -maxdepth 1 -type d)
  find "$top" -mindepth 1 -maxdepth 1 -exec mv -t "$2" {} +
  rsync -aAX --super --numeric-ids "$top/" "$2/"
  rmdir "$top" "$staging"
  sync -f "$2"
}

action_download() {
  need rsync
  local i snapshot
  read_snapshots
  if [[ $VOLUME_BACKUP == latest ]]; then
    VOLUME_BACKUP=$(query 'own | ids | last // "of this instance"')
  fi
  for i in "${!directories[@]}"; do
    snapshot=$(NAME=${names[i]} query 'map(select(.complete and
      .backup == env.VOLUME_BACKUP and .volume == env.NAME).id) | last // ""')
    [[ -n $snapshot ]] ||
      fail "the repository has no backup $VOLUME_BACKUP with the volume \
'${names[i]}'; for --backup, it has: $(query 'ids[-20:] | join(" ")')"
    download "$snapshot" "${directories[i]}"
  done
  say "backup $VOLUME_BACKUP"
}

action=$1
shift
names=() directories=()
for ((n = 1; n < $#; n += 2)); do
  names+=("${!n}") directories+=("${@:n+1:1}")
  [[ -d ${directories[-1]} ]] || fail "${directories[-1]} is missing"
done
if [[ -z ${VOLUME_WORK-} ]]; then
  VOLUME_WORK=$(mktemp -d "$PWD/work.XXXXXX")
  export VOLUME_WORK TMPDIR=$VOLUME_WORK
  echo "$VOLUME_SCRIPT" >"$VOLUME_WORK/script"
fi
readonly SELF="bash \"\$VOLUME_WORK/script\""
cd "$VOLUME_WORK"
"action_$action" "$@"

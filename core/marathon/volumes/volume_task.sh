#!/bin/bash
# The tasks that move, back up and restore volumes. Marathon sends this text
# with each of them, in VOLUME_SCRIPT, after that of restic_actions.sh.
#
#   volume_task.sh ACTION [NAME DIRECTORY]...
#
# Marathon decides what to do, from these lines of the standard output:
#
#   progress DONE TOTAL     in bytes
#   listing, listed TEXT    enclose the next two; TEXT has restic's warnings
#   snapshot ID HOST TAGS
#   lock SECONDS HOST
#   began MICROSECONDS      the pause's start, since 1970
#   paused MICROSECONDS
#   bytes TOTAL             ends an upload, after any of the next three
#   unreadable PATH
#   files unchanged
#   disk shared             the repository is on the disk of a volume
#   check failed            but the new backup is whole
#   removal refused         the repository is append-only
#
# A failure is one of these:
#
#   restic STATUS TEXT
#   unsupported TEXT        this host cannot make a snapshot
#   exceeded TEXT           a snapshot lacks room or time
#   error TEXT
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
readonly BOOT_ID=/proc/sys/kernel/random/boot_id
readonly EXACT_TAR=(--format=posix --numeric-owner --xattrs '--xattrs-include=*')
exec 9>&1

say() { echo "$*" >&9 || true; }

fail_as() {
  local text=${2//$'\n'/ }
  # Half of a URL would keep Marathon from finding its password.
  local head=${text:0:1000} tail=${text: -500}
  ((${#text} <= 1500)) || text="${head% *} ... ${tail#* }"
  say "$1 $text"
  exit "${3:-1}"
}
fail() { fail_as error "$@"; }
trap 'fail "the command failed: $BASH_COMMAND" $?' ERR

need() {
  local package
  for package; do
    hash "$package" ||
      fail "$package is not installed; run 'apt install $*', or your system's equivalent"
  done
}

# Debian's name for the program, unless this host has only the usual one.
STUNNEL=stunnel4
if ! hash stunnel4 2>/dev/null && hash stunnel 2>/dev/null; then STUNNEL=stunnel; fi

# Runs a command for each volume, with its index in `i`.
each_volume() {
  local i directory copy
  for i in "${!directories[@]}"; do
    directory=${directories[i]} copy=${copies[i]-}
    "$@"
  done
}

is_full() { [[ $1 == *'No space left'* || $1 == *'quota exceeded'* ]]; }

free_bytes() { df --output=avail -B1 "$1" | tail -n 1; }

require_space() {
  local free
  free=$(free_bytes "$1")
  ((free >= $2 + SPARE_BYTES)) ||
    fail "the target disk is too full: it has $((free >> 20)) MiB free, and \
needs $((($2 + SPARE_BYTES) >> 20)); free some space, or choose another agent"
}

# An app may delete a file while du looks at it.
bytes_in() { { du -sxB1 "$1" || true; } | cut -f 1; }

sorted() { sort -z -S 16M; }

# Ends the changes in these directories that would leave a file's time as it is.
# A write sets the time when it begins, and holds the lock that SEEK_DATA (3)
# waits for. A mapped page sets the time again only after a sync.
settle() {
  { find "$@" -type f -ctime -1 -print0 || true; } | perl -MFcntl -0 -lne \
    'sysopen(F, $_, O_RDONLY | O_NONBLOCK | O_NOFOLLOW) and sysseek(F, 0, 3)'
  sync -f "$@"
}

# Lists the files that have holes. Small ones may have no blocks of their own.
sparse_files() {
  { find "$1" -type f -size +4k -printf '%S %P\0' || true; } |
    sed -znE 's/^(0|[0-9.]+e-)[^ ]* //p' | sorted
}

# Runs fallocate with the option $2 on the listed files in $1, and keeps their
# times. Not every file system can do that, and the content is right without it.
reallocate() {
  local file
  while IFS= read -r -d '' file; do
    touch -r "$1/$file" "$VOLUME_WORK/time"
    fallocate "$2" --length "$(stat -c %s "$1/$file")" "$1/$file" || true
    touch -r "$VOLUME_WORK/time" "$1/$file"
  done
}

# Keeps an app from leading a program out of the directory $2 with a link.
confine() { mount --bind -o "$1,nosymfollow" "$2" "$2"; }

# Moving

# Both ends prove that they have the key. TLS 1.3 would let a server present a
# certificate instead.
tunnel() {
  exec "$STUNNEL" -fd 3 4<<<"volume:$VOLUME_KEY" 3< <(
    printf '%s\n' 'syslog = no' 'debug = err' 'foreground = yes' 'pid =' "$@" \
      'PSKsecrets = /dev/fd/4' 'sslVersion = TLSv1.2' \
      'ciphers = PSK-AES128-GCM-SHA256'
  )
}

action_connect() { tunnel 'client = yes' "connect = $VOLUME_SOURCE"; }

# An agent behind NAT lacks the address that it announces, and listens on all.
listen_address() {
  local own="-- ${VOLUME_SOURCE%:*}[[:space:]]+/32 host LOCAL"
  if [[ $VOLUME_SOURCE == 127.* || $(cat /proc/net/fib_trie) =~ $own ]]; then
    echo "$VOLUME_SOURCE"
  else
    echo "${VOLUME_SOURCE##*:}"
  fi
}

# The chroot keeps an app from leading rsync out of its volume with a link.
action_serve() {
  need rsync "$STUNNEL"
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
  tunnel '[volume]' "accept = $(listen_address)" \
    "exec = $(command -v rsync)" 'execArgs = rsync --daemon --config=rsyncd.conf'
}

# A hash of the names, types, owners, modes, sizes, times and link targets.
fingerprint() {
  find "$1" -type f -printf '%P f %U %G %m %s %Ts\0' -o \
    -printf '%P %y %U %G %m %l\0' | sorted | sha256sum
}

list_changes() {
  : >survey/changed
  [[ -e mark$1 ]] || return 0
  find "$2" -ignore_readdir_race -type f -cnewer "mark$1" -printf '%P\0' |
    sorted >survey/changed
}

# rsync skips a file whose size and time are equal, which misses writes within
# one tick of the clock, or to a mapped page that is already dirty. After the
# pause and the sync, every write makes its file newer than the mark.
action_survey_live() {
  touch next-mark
  list_changes "$@"
  mv next-mark "mark$1"
  sleep 0.02
  settle "$2"
  bytes_in "$2" >survey/bytes
}

action_survey_final() {
  list_changes "$@"
  fingerprint "$2" >survey/fingerprint
  sparse_files "$2" >survey/sparse
}

report_rsync() {
  local bytes last=-1
  while IFS=$' \n' read -r -d $'\r' bytes _; do
    [[ $bytes =~ ^[0-9]+$ && $SECONDS != "$last" ]] || continue
    last=$SECONDS
    say "progress $bytes $1"
  done
}

# Makes the directory equal to its source.
copy_pass() {
  local pass=$1 errors status=0 total=0 deadline=$((SECONDS + 20))
  export RSYNC_CONNECT_PROG="exec $SELF connect"
  until errors=$(rsync -rI "source::$pass$i/" survey/ 2>&1); do
    ! is_full "$errors" || exit "$FULL_DISK"
    # The server may not listen yet. A survey that has run cannot be repeated.
    [[ $errors == *'Connection refused'* && $SECONDS -lt $deadline ]] ||
      fail "cannot read from the source at $VOLUME_SOURCE: $errors"
    sleep 0.1
  done
  if [[ $pass == live && ! -e started$i ]]; then
    total=$(<survey/bytes)
    require_space "$directory" "$total"
    touch "started$i"
  fi
  cd "$directory"
  # Only paths that find has seen here are removed, so none leads through a link.
  find . -type f -printf '%P\0' | sorted |
    comm -z -12 - "$VOLUME_WORK/survey/changed" | xargs -0 -r rm -f --
  errors=$({
    trap - ERR
    rsync -aHAXSW --super --numeric-ids --delete --modify-window=-1 \
      --timeout=300 --info=progress2 --no-human-readable "source::data$i/" . |
      report_rsync "$total"
  } 2>&1) || status=$?
  cd "$VOLUME_WORK"
  ! is_full "$errors" || exit "$FULL_DISK"
  # 23 and 24 are for files that have shrunk or vanished while the app runs.
  [[ $status == 0 || $pass$status == live2[34] ]] || fail "rsync failed: $errors"
  sync -f "$directory"
}

# Repeats the copy for as long as that shortens the last one.
action_copy() {
  need rsync "$STUNNEL"
  local n start took before=$((1 << 40))
  for ((n = 0; n < MAX_LIVE_PASSES; n++)); do
    start=$SECONDS
    each_volume copy_pass live
    took=$((SECONDS - start))
    ((took > 2 && took * 2 < before)) || break
    before=$took
  done
}

finish() {
  copy_pass final
  # rsync turns all zeros into holes.
  sparse_files "$directory" | comm -z -23 - survey/sparse |
    reallocate "$directory" --keep-size
  [[ $(fingerprint "$directory") == "$(<survey/fingerprint)" ]] ||
    fail "the copy differs from its source; stop whatever else writes to it"
}
action_finish() { each_volume finish; }

clone() {
  require_space "$directory" "$(bytes_in "$copy")"
  cp -a --reflink=auto "$copy/." "$directory"
  sync -f "$directory"
}
action_clone() { each_volume clone; }

# Snapshots. The directory of each has the copy in "data", and in "copied" the
# entries that the copy was made from.

# Prints "IDENTITY TYPE,SIZE,TIME PATH" for all that is in $1 and passes the
# remaining arguments. A file's identity changes with each write.
entries() {
  find "$1" -mindepth 1 -ignore_readdir_race -type d -printf '- d %P\0' -o \
    "${@:2}" -printf '%n,%D,%i,%C@ %y,%s,%Ts %P\0' | sorted
}

on_paths() { cut -z -d ' ' -f 3- | env -C "$1" xargs -0 -r "${@:2}" --; }

# Gives the snapshot $2 the entries of the volume $1 that "wanted" lists.
update_copy() {
  local status=0
  comm -z -23 "$2/copied" "$2/wanted" | on_paths "$2/data" rm -rf || return
  comm -z -13 "$2/copied" "$2/wanted" >"$2/new" &&
    sed -zn '/^-/p' "$2/new" | on_paths "$2/data" mkdir -p &&
    sed -z '/^-/d' "$2/new" | on_paths "$1" cp -a --reflink=auto \
      --remove-destination --parents -t "$2/data" || status=$?
  mv "$2/wanted" "$2/copied" && return "$status"
}

fail_if_full() {
  ! is_full "$1" || fail_as exceeded "the disk has no room for a local copy"
}

# A file that has just changed could change again within the same tick of the
# clock, so it is left for the pause. After the sync, a write to a mapped page
# changes its file's time too, except on tmpfs. Files may vanish, so errors count
# only later.
copy_beside_app() {
  confine ro "$directory"
  confine rw "$copy"
  [[ $(stat -fc %T "$directory") != tmpfs ]] || return 0
  entries "$directory" ! -newerct '2 seconds ago' >"$copy/wanted" || true
  settle "$directory"
  fail_if_full "$(update_copy "$directory" "$copy" 2>&1 || true)"
}

has_reflinks() {
  [[ $(stat -c %d "$1") == "$(stat -c %d "$2")" ]] &&
    cp --reflink=always "$2/boot" "$2/reflink" 2>/dev/null
}

# Nothing of a snapshot is synced, and a restarted agent deletes it.
require_snapshot() {
  [[ -e $copy/boot && $(<"$copy/boot") == "$(<"$BOOT_ID")" ]] ||
    fail "the agent has restarted, and the local copy is gone"
}

action_copy_ahead() {
  local i cgroup errors bytes disk free
  local -A needed=()
  [[ -n ${VOLUME_UNSHARED-} ]] ||
    fail_as unsupported "tasks lack root or the capability SYS_ADMIN"
  for cgroup in "${freezers[@]}"; do
    [[ ! -d $cgroup || -w $cgroup/cgroup.freeze || -w $cgroup/freezer.state ]] ||
      fail_as unsupported "tasks cannot use the cgroup freezer"
  done
  for i in "${!directories[@]}"; do
    # Other users must still be able to reach the volumes beside it.
    errors=$({ (umask 022 && mkdir -p "${copies[i]%/*}") &&
      mkdir -p "${copies[i]}/data" && touch "${copies[i]}/copied" &&
      cp "$BOOT_ID" "${copies[i]}/boot"; } 2>&1 || true)
    fail_if_full "$errors"
    [[ -z $errors ]] || fail "$errors"
    bytes=$(bytes_in "${directories[i]}") disk=$(stat -c %d "${copies[i]}")
    # A tenth is for what the app writes meanwhile.
    needed[$disk]=$((${needed[$disk]-4 * SPARE_BYTES} + bytes / 10))
    has_reflinks "${directories[i]}" "${copies[i]}" ||
      needed[$disk]=$((needed[$disk] + bytes))
    free=$(free_bytes "${copies[i]}")
    ((free >= needed[$disk])) || fail_as exceeded "the disk has no room for a \
local copy: it has $((free >> 20)) MiB free, and needs $((needed[$disk] >> 20))"
  done
  each_volume copy_beside_app
}

# Takes the values for cgroup v2 and v1. A user may end at any time.
set_freezers() {
  local cgroup
  for cgroup in "${freezers[@]}"; do
    if [[ -e $cgroup/cgroup.freeze ]]; then
      echo "$1" >"$cgroup/cgroup.freeze" || [[ ! -d $cgroup ]]
    else
      echo "$2" >"$cgroup/freezer.state" || [[ ! -d $cgroup ]]
    fi
  done
}

are_frozen() {
  local cgroup
  for cgroup in "${freezers[@]}"; do
    grep -qsxE 'frozen 1|FROZEN' "$cgroup"/{cgroup.events,freezer.state} ||
      [[ ! -d $cgroup ]] || return 1
  done
}

# cgroup v1 misses a process that is entering vfork, until it is asked again.
await_frozen() {
  local cgroup
  until are_frozen; do
    sleep 0.002
    for cgroup in "${freezers[@]}"; do
      ! grep -qsx FREEZING "$cgroup/freezer.state" ||
        echo FROZEN >"$cgroup/freezer.state" || [[ ! -d $cgroup ]]
    done
  done
}

action_copy_frozen() {
  local i
  trap - ERR
  await_frozen
  for i in "${!directories[@]}"; do
    : >"${copies[i]}/paused"
    entries "${directories[i]}" >"${copies[i]}/wanted"
    update_copy "${directories[i]}" "${copies[i]}"
    env -C "${directories[i]}" find . -type d -print0 |
      archive "${directories[i]}" >"${copies[i]}/directories.tar"
  done
  # A user that has started since Marathon asked is not frozen.
  for i in "${!directories[@]}"; do
    entries "${directories[i]}" | cmp -s - "${copies[i]}/copied" ||
      fail "a file changed during the pause; stop whatever else writes to it"
  done
  are_frozen || fail "the pause was ended early; try again"
}

archive() { tar -c "${EXACT_TAR[@]}" -C "$1" "${@:2}" --no-recursion --null -T -; }

# Lists the links whose targets may not be UTF-8, which restic 0.14 would alter.
odd_links() { env -C "$1" find . -ignore_readdir_race -lname '*[! -~]*' -print0; }

# Restores what cp cannot, verifies, and notes what restic 0.14 would lose.
complete_snapshot() {
  local entry path identity='' first=''
  sed -zE '/^(-|1,)/d' "$copy/copied" | while IFS= read -r -d '' entry; do
    path=$copy/data/${entry#* * }
    [[ ${entry%% *} == "$identity" ]] || identity=${entry%% *} first=$path
    [[ -L $path || $path -ef $first ]] || ln -fT "$first" "$path"
  done
  tar -x "${EXACT_TAR[@]}" -C "$copy/data" -f "$copy/directories.tar"
  cmp -s <(cut -z -d ' ' -f 2- "$copy/copied" | sorted) \
    <(entries "$copy/data" | cut -z -d ' ' -f 2- | sorted) ||
    fail "the local copy differs from the volume; check the disk"
  sparse_files "$directory" >"$copy/sparse"
  odd_links "$copy/data" | archive "$copy/data" >"$copy/links.tar"
}

# A pause copies without a sync, so its files may have changed unnoticed since.
forget_earlier_pause() {
  [[ -e $copy/paused ]] || return 0
  confine rw "$copy"
  sed -z '/^-/d' "$copy/new" | comm -z -23 "$copy/copied" - >"$copy/wanted"
  update_copy "$directory" "$copy"
}

# The agent thaws the users if this task is killed or hangs.
action_snapshot() {
  local began copier status=0
  each_volume require_snapshot
  each_volume forget_earlier_pause
  each_volume copy_beside_app
  trap 'set_freezers 0 THAWED' EXIT
  began=${EPOCHREALTIME/./}
  set_freezers 1 FROZEN
  # The timeout of uutils ends only its child, and exits with 124. So the copy
  # gets a process group here.
  set -m
  timeout -s KILL "$VOLUME_MAX_PAUSE" bash script copy_frozen "$@" 2>errors &
  copier=$!
  set +m
  wait "$copier" || status=$?
  ((status != 124)) || { kill -KILL -- "-$copier" || true; }
  set_freezers 0 THAWED
  trap - EXIT
  say "began $began"
  say "paused $((${EPOCHREALTIME/./} - began))"
  ((status != 124 && status != 137)) || fail_as exceeded "the last changes took \
longer than --max_pause, which is $VOLUME_MAX_PAUSE s"
  fail_if_full "$(<errors)"
  ((status == 0)) || fail "the last changes were not copied: $(<errors)"
  each_volume complete_snapshot
}

# The task's mounts and host name are its own. On a full disk it works in memory.
set_up() {
  if [[ -z ${VOLUME_UNSHARED-} ]] && ((EUID == 0)) && unshare -mu true; then
    VOLUME_UNSHARED=1 exec unshare -mu bash -c "$BASH_EXECUTION_STRING" "$0" "$@"
  fi
  VOLUME_WORK=$(mktemp -d "$PWD/work.XXXXXX")
  export VOLUME_WORK TMPDIR=$VOLUME_WORK
  if [[ -n ${VOLUME_UNSHARED-} ]]; then
    [[ -z ${VOLUME_HOST-} || $1 == open ]] || hostname "${VOLUME_HOST:0:63}"
    (($(free_bytes .) > 16 * SPARE_BYTES)) ||
      mount -t tmpfs -o mode=700,size=1g work "$VOLUME_WORK"
  fi
  echo "$VOLUME_SCRIPT" >"$VOLUME_WORK/script"
  # Without a cache, restic fetches each directory alone. One that ends with the
  # task hides no damage.
  if (($(free_bytes .) > 64 * SPARE_BYTES)); then
    export VOLUME_CACHE=--cache-dir=$VOLUME_WORK/cache
    trap 'rm -rf "$VOLUME_WORK/cache"' EXIT
  fi
}

[[ -n ${VOLUME_WORK-} ]] || set_up "$@"
# Importing and exporting
#
# The client runs `stream copy` in a session of the task, and `stream confirm`
# once its own end has succeeded.

volume_tar() {
  tar --file=- --numeric-owner --acls --xattrs --xattrs-include='*' \
    --xattrs-exclude=security.selinux --warning=no-unknown-keyword \
    --checkpoint=100 --checkpoint-action='exec=echo >>megabytes' \
    --directory="${directories[0]}" "$@"
}

# tar accepts a stream that ends between two files. Only its listing shows that.
action_import_copy() {
  local last
  umask 022 # For the directories that the stream only implies.
  last=$(gzip -dcf | {
    volume_tar --extract --preserve-permissions --verbose --block-number
    (($(tr -d '\0' | wc -c) == 0)) || echo more
  } | tail -n 1)
  case $last in
    # This is also what tar writes if it finds none of its files.
    'block 0: ** Block of NULs **') echo 'the tar stream has no files' ;;
    *': ** Block of NULs **') return ;;
    more) echo 'data follows the end of the tar stream; send one archive' ;;
    *) echo 'the tar stream is incomplete' ;;
  esac >&2
  exit 1
}

# The status 1 says that a file has changed, which only a live export meets.
action_export_copy() { volume_tar --create --sparse . || (($? == 1)); }

action_session() {
  trap - ERR # The client shows the standard error.
  [[ $VOLUME_VERB == copy ]] || exec mv copied confirmed
  exec 8>session
  flock 8
  mkdir begun # A second stream would be mixed with the first.
  "action_${VOLUME_KIND}_copy"
  touch copied
}

await_client() {
  local seen=$SECONDS shown=$SECONDS
  touch megabytes
  echo "VOLUME_WORK=${VOLUME_WORK@Q} VOLUME_KIND=$action VOLUME_VERB=\$1 \
exec bash ${VOLUME_WORK@Q}/script session ${*@Q}" >stream
  mv stream ..
  until [[ -e confirmed ]]; do
    sleep 0.2
    ((SECONDS > shown)) || continue
    shown=$SECONDS
    flock --nonblock session true || seen=$SECONDS
    ((SECONDS - seen < 60)) || fail "the command that copies has gone"
    say "progress $(($(wc -c <megabytes) * 1024000)) 0"
  done
}

action_import() {
  await_client "$@"
  sync -f "${directories[0]}"
}

action_export() { await_client "$@"; }

action=$1
shift
names=() directories=()
for ((n = 1; n < $#; n += 2)); do
  names+=("${!n}") directories+=("${@:n+1:1}")
  [[ -d ${directories[-1]} ]] || fail "${directories[-1]} is missing"
done
mapfile -t copies < <(printf %s "${VOLUME_COPIES-}")
mapfile -t freezers < <(printf %s "${VOLUME_FREEZERS-}")
readonly SELF="bash \"\$VOLUME_WORK/script\""
cd "$VOLUME_WORK"
"action_$action" "$@"

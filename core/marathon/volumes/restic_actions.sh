# The actions of volume_task.sh that use a repository. That file has their
# helpers and variables, and repository.h has the decisions.
# shellcheck shell=bash disable=SC2153,SC2154

set -Eeuo pipefail
readonly WORK_BY_DESCRIPTOR=dev/fd/7
readonly THIS_BACKUP=backup=${VOLUME_BACKUP-}${VOLUME_CLUSTER:+,cluster=$VOLUME_CLUSTER}
read -ra snapshots <<<"${VOLUME_SNAPSHOTS-}"

# restic ignores the final line break of a password file, so a secret that was
# set from that file must be the same password.
[[ -z ${VOLUME_PASSWORD-} ]] || export RESTIC_PASSWORD=${VOLUME_PASSWORD%$'\n'}

# restic 0.18 would repeat a refused request for 15 minutes. This copies its
# errors up to the second refusal, so that the third ends it with SIGPIPE. The
# texts are those of IsResticRefused.
copy_until_refused() {
  local line count=0 texts='Bad Request|Unauthorized|Forbidden'
  texts+='|Access Denied|signature we calculated|Key Id you provided'
  texts+='|provided token|Bucket name|x509: '
  while IFS= read -r line || [[ -n $line ]]; do
    printf '%s\n' "$line"
    [[ ! $line =~ retrying\ after.*($texts) ]] || ((++count < 2)) || break
  done
}

# Leaves restic's complaints in `errors`.
try_restic() {
  need restic jq
  # `restic check` would otherwise do without a cache.
  [[ -z ${VOLUME_CACHE-} ]] || mkdir -p "$VOLUME_WORK/cache"
  { errors=$(trap - ERR &&
    restic "${VOLUME_CACHE:---no-cache}" "$@" 2>&1 >&8 | copy_until_refused); } 8>&1
}

run_restic() { try_restic "$@" || fail_as restic "$? $errors"; }

# Marathon may get only the end of the output, so what it needs comes last.
action_list() {
  run_restic snapshots --no-lock --json >listing
  say listing
  jq -r 'map(select(.tags)) | sort_by(
      any(.tags[]; . == "backup=" + env.VOLUME_BACKUP),
      any(.tags[]; . == "series=" + env.VOLUME_SERIES),
      (.tags | map(select(startswith("backup=")))))[]
    | "snapshot \(.id[:16]) \(.hostname) \(.tags | join(","))"' listing
  say "listed ${errors//$'\n'/ }"
}

action_open() {
  local id time host
  run_restic list locks --no-lock >lock-ids
  # restic itself recognizes the lock of an ended process on this host.
  if [[ -s lock-ids ]]; then
    run_restic unlock >/dev/null
    run_restic list locks --no-lock >lock-ids
  fi
  say listing
  while read -r id; do
    # Its holder may just have replaced it.
    time=now host=unknown
    if try_restic cat lock --no-lock "$id" >lock.json </dev/null; then
      time=$(jq -r .time lock.json) host=$(jq -r .hostname lock.json)
    fi
    say "lock $((EPOCHSECONDS - $(date -d "$time" +%s))) $host"
  done <lock-ids
  say listed
}

action_init() {
  local path=${RESTIC_REPOSITORY#local:}
  [[ -z ${VOLUME_NEEDS_NEIGHBOR-} ]] || ls "${path%/*}"/*/config &>/dev/null ||
    fail "${path%/*} has no other repository; mount the share, or if it is new \
on this host, repeat 'mesos volume backup' with --every"
  run_restic init >/dev/null
}

action_unlock() { run_restic unlock --remove-all >/dev/null; }

# Names the files in restic's errors that exist, and still cannot be read.
report_unreadable() {
  local file
  jq -jR 'fromjson? | select(.item?) | .item + "\u0000"' <<<"$errors" |
    while IFS= read -r -d '' file; do
      if [[ -d $file ]]; then
        errors=$(ls -f -- "$file" 2>&1 >/dev/null || true)
      else
        errors=$(find "$file" -maxdepth 0 -type f -exec cat {} + 2>&1 >/dev/null ||
          true)
      fi
      case $errors in
        '' | *'No such file'* | *'Not a directory'* | *'Too many levels'*) ;;
        *) say "unreadable ${errors//$'\n'/ }" ;;
      esac
    done
}

# Uploads the directory $2 as the volume. The remaining arguments are for restic,
# which trusts the times of files only within one host name. So $1 keeps a
# stopped volume from being compared with a live one.
upload() {
  local status=0 tags="series=$VOLUME_SERIES,$THIS_BACKUP"
  cd "${2%/*}/"
  RESTIC_PROGRESS_FPS=1 try_restic backup --json "--host=$1" "${@:3}" \
    "--tag=$tags,volume=${names[i]},volumes=${#names[@]}" "./${2##*/}" \
    > >(jq -rR --unbuffered 'fromjson? | select(.bytes_done) |
      "progress \(.bytes_done) \(.total_bytes // 0)"') || status=$?
  case $1,$status in
    *,0 | warm-up,3) ;;
    live,3) report_unreadable 9>>"$VOLUME_WORK/report" ;;
    *) fail_as restic "$status $errors" ;;
  esac
  cd "$VOLUME_WORK"
}

# Uploads the volume itself, with its odd links and a list of its sparse files.
# restic compares only backups of the same paths, so these are the same in every
# task. restic reports what find and tar cannot read.
upload_in_place() {
  local noted=()
  odd_links "$directory" >links || true
  if [[ -s links ]]; then
    archive "$directory" --ignore-failed-read <links >links.tar
    noted=("/$WORK_BY_DESCRIPTOR/links.tar")
  fi
  sparse_files "$directory" >sparse
  [[ ! -s sparse ]] || noted+=("/$WORK_BY_DESCRIPTOR/sparse")
  upload "$1" "$directory" "${noted[@]}" 7<"$VOLUME_WORK"
}

report_upload() {
  local directory bytes=0 path=${RESTIC_REPOSITORY#local:}
  [[ ! -e report ]] || head -n 1 report
  for directory in "${directories[@]}"; do
    bytes=$((bytes + $(bytes_in "$directory")))
    [[ $path != /* || $(stat -Lc %d "$path") != "$(stat -c %d "$directory")" ]] ||
      say disk shared
  done
  [[ -n $(find "${directories[@]}" ! -type d -print -quit 2>&1 || true) ]] ||
    say contents none
  say "bytes $bytes"
}

confine_volumes() {
  local directory
  ((EUID == 0)) || return 0
  [[ -n ${VOLUME_UNSHARED-} ]] ||
    fail "a backup needs the capability SYS_ADMIN, which tasks lack here"
  for directory in "${directories[@]}"; do confine ro "$directory"; done
}

warm_up() {
  local parent
  mapfile -t parent < <(jq -r --arg tag "volume=${names[i]}" \
    'map(select(any(.tags[]; . == $tag)))[-1:][] | "--parent=" + .id' listing)
  settle "$directory"
  upload warm-up "$directory" "${parent[@]}"
}

action_warm_up() {
  confine_volumes
  run_restic snapshots --no-lock --json "--tag=series=$VOLUME_SERIES" >listing
  each_volume warm_up
}

action_upload_live() {
  confine_volumes
  sleep 0.02
  touch began
  sleep 0.02
  settle "${directories[@]}"
  each_volume upload_in_place live
  [[ -n $(find "${directories[@]}" -cnewer began -print -quit 2>&1 || true) ]] ||
    say files unchanged
  report_upload
}

action_upload() {
  each_volume upload_in_place stopped
  report_upload
}

upload_copy() { upload paused "$copy/data" --force ./sparse ./links.tar; }
action_upload_snapshot() {
  each_volume require_snapshot
  each_volume upload_copy
  each_volume require_snapshot
  report_upload
}

read_back() {
  try_restic dump --no-lock --host=paused --host=stopped --host=live \
    "--tag=$THIS_BACKUP,volume=${names[i]}" latest / >/dev/null ||
    fail_as restic "$complaint"
}

# Prints the ids of this backup's snapshots that match the jq condition $1.
own_snapshots() {
  jq -r --arg tags "$THIS_BACKUP" ".[] | select(.hostname != \"warm-up\" and
    (\$tags | split(\",\")) - (.tags // []) == [] and $1) | .id" listing
}

# To add a tag, restic writes a new snapshot and removes the old one. If the
# store refuses that, restic 0.14 ends in its retries, before the next snapshot.
tag_backup() {
  local id ids tag=(tag "--add=$VOLUME_TAGS")
  try_restic "${tag[@]}" "--tag=$THIS_BACKUP" --host=paused --host=stopped \
    --host=live >/dev/null && return
  accept_refused_removal $?
  run_restic snapshots --no-lock --json "--tag=$THIS_BACKUP" >listing
  ids=$(own_snapshots '(env.VOLUME_TAGS | split(",")) - .tags != []')
  for id in $ids; do
    try_restic "${tag[@]}" "$id" >/dev/null || accept_refused_removal $?
  done
}

# Fails unless that is why restic has ended with $1, and then removes its lock.
accept_refused_removal() {
  [[ $errors == *'Remove(<snapshot/'* ]] || fail_as restic "$1 $errors"
  run_restic unlock >/dev/null
}

# Damage that only earlier backups share does not fail this one.
action_seal() {
  local complaint=''
  try_restic check --no-lock "--read-data-subset=$VOLUME_CHECK" >/dev/null ||
    complaint="$? $errors"
  [[ -z $complaint ]] || each_volume read_back
  tag_backup
  action_list
  [[ -z $(own_snapshots 'all(.tags[]; . != "complete")') ]] || say removal refused
  [[ -z $complaint ]] || say check failed
}

action_forget() { run_restic forget --prune "${snapshots[@]}" >/dev/null; }

# Lists the links that restic has given Unicode's replacement character.
altered_links() { find "$1" -lname $'*\xef\xbf\xbd*' -printf '%P\0' | sorted; }

# Corrects the links in $1 from the archive $2. Only paths that find has seen on
# both sides are touched, so none leads through a link.
restore_links() {
  local link path exact
  exact=$(mktemp -d "$2.XXXXXX")
  tar -x "${EXACT_TAR[@]}" -C "$exact" -f "$2"
  find "$exact" -type l -printf '%P\0' | sorted |
    comm -z -12 - <(altered_links "$1") | while IFS= read -r -d '' link; do
    path=$1/$link
    touch -r "${path%/*}" "$VOLUME_WORK/time"
    mv -T "$exact/$link" "$path"
    touch -r "$VOLUME_WORK/time" "${path%/*}"
  done
  rm -r "$exact" "$2"
}

# A snapshot holds one directory, whose content becomes that of the volume, and
# perhaps the notes of complete_snapshot or upload_in_place.
download() {
  local total top reporter status=0 id=${snapshots[i]}
  local staging=$directory/.restoring-$id
  local notes=$staging/$WORK_BY_DESCRIPTOR
  need rsync
  run_restic stats --no-lock --json "$id" >size
  total=$(jq .total_size size)
  require_space "$directory" "$total"
  [[ ! -d $directory/lost+found ]] || rmdir "$directory/lost+found"
  mkdir "$staging"
  while sleep 1; do say "progress $(bytes_in "$directory") $total"; done &
  reporter=$!
  try_restic restore --no-lock --verify "--target=$staging" "$id" >/dev/null ||
    status=$?
  kill "$reporter"
  ((status == 0)) || fail_as restic "$status $errors"
  if [[ -f $notes/links.tar || -f $notes/sparse ]]; then
    chmod -R u+w "$staging/${WORK_BY_DESCRIPTOR%%/*}"
    mv "$notes"/* "$staging"
    env -C "$staging" rmdir -p "$WORK_BY_DESCRIPTOR"
  fi
  top=$(find "$staging" -mindepth 1 -maxdepth 1 -type d)
  if [[ -f $staging/sparse ]]; then
    find "$top" -type f -size +0 -printf '%P\0' | sorted |
      comm -z -12 - "$staging/sparse" | reallocate "$top" --dig-holes
    rm "$staging/sparse"
  fi
  [[ ! -f $staging/links.tar ]] || restore_links "$top" "$staging/links.tar"
  find "$top" -mindepth 1 -maxdepth 1 -exec mv -t "$directory" {} +
  rsync -aAX --super --numeric-ids "$top/" "$directory/"
  rmdir "$top" "$staging"
  [[ -z ${VOLUME_MARK-} ]] || install -Tm 644 /dev/null "$directory/$VOLUME_MARK"
  sync -f "$directory"
}
action_download() { each_volume download; }

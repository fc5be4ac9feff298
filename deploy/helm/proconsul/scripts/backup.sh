# Saves a snapshot to /backups, then deletes all but the newest KEEP of this cluster. A failed save deletes nothing.
set -eu
umask 077

cd /backups
new="proconsul-$(date -u +%Y%m%dT%H%M%SZ).snap"
consul snapshot save "$new"

# Prints the first history ID of a snapshot's cluster, which restores keep and an emptied cluster lacks. Prints nothing
# for a damaged file, and "unread" if the reader was killed.
cluster_of() {
  { consul snapshot decode "$1" 2>/dev/null || [ $? -eq 1 ] || echo unread; } |
    sed -n -e '/^unread$/p' \
      -e 's|^{"Data":{"Key":"proconsul-history-id","Value":"\([^/"]*\).*"Type":"SystemMetadata"}$|\1|p' | head -n 1
}

# Only regular files with a generated name count. Those dated after the new one come from a wrong clock, and stay.
d='[0-9][0-9]'
set --
for name in proconsul-$d$d$d${d}T$d$d${d}Z.snap; do
  if [ "$name" = "$new" ]; then break; fi
  if [ -f "$name" ] && [ ! -L "$name" ]; then set -- "$@" "$name"; fi
done

if [ $# -ge "$KEEP" ]; then
  cluster=$(cluster_of "$new")
  for name in "$@"; do
    shift
    other=$(cluster_of "$name")
    if [ "$other" = unread ] || [ ! -r "$name" ]; then
      echo "keeping $name, which cannot be read" >&2
    elif [ "${other:-$cluster}" != "$cluster" ]; then
      echo "keeping $name, which may be of another cluster, or of this one before it was emptied" >&2
    else
      set -- "$@" "$name"
    fi
  done
fi
while [ $# -ge "$KEEP" ]; do
  rm -v "$1"
  shift
done

# The servers export the age of this report for the alert ProconsulBackupTooOld. A failure must not repeat the backup.
echo "X-Consul-Token: ${CONSUL_HTTP_TOKEN_FILE:+$(cat "$CONSUL_HTTP_TOKEN_FILE")}" >/tmp/header
curl -sS --fail-with-body --retry 3 --max-time 30 ${CONSUL_CACERT:+--cacert "$CONSUL_CACERT"} -H @/tmp/header \
  -X PUT -d "{\"MaxAge\":\"$MAX_AGE\"}" "$CONSUL_HTTP_ADDR/v1/operator/backup" ||
  echo "the servers did not record the backup" >&2

# Saves a snapshot to /backups, then deletes all but the newest KEEP of its own. A failed save deletes nothing.
set -eu
umask 077

cd /backups
new="proconsul-$(date -u +%Y%m%dT%H%M%SZ).snap"
consul snapshot save "$new"

# Only regular files with a generated name count. Those dated after the new one come from a wrong clock, and stay.
d='[0-9][0-9]'
set --
for name in proconsul-$d$d$d${d}T$d$d${d}Z.snap; do
  if [ "$name" = "$new" ]; then break; fi
  if [ -f "$name" ] && [ ! -L "$name" ]; then set -- "$@" "$name"; fi
done
while [ $# -ge "$KEEP" ]; do
  rm -v "$1"
  shift
done

# The servers export the age of this report for the alert ProconsulBackupTooOld. A failure must not repeat the backup.
echo "X-Consul-Token: ${CONSUL_HTTP_TOKEN_FILE:+$(cat "$CONSUL_HTTP_TOKEN_FILE")}" >/tmp/header
curl -sS --fail-with-body --retry 3 --max-time 30 ${CONSUL_CACERT:+--cacert "$CONSUL_CACERT"} -H @/tmp/header \
  -X PUT -d "{\"MaxAge\":\"$MAX_AGE\"}" "$CONSUL_HTTP_ADDR/v1/operator/backup" ||
  echo "the servers did not record the backup" >&2

# Creates the Secrets named by GOSSIP_SECRET, ACL_SECRET and TLS_SECRET. Kubernetes refuses to create one that exists,
# so this needs no permission to read Secrets and cannot replace one. The arguments are flags of `tls cert create`.
set -eu
umask 077

account=/var/run/secrets/kubernetes.io/serviceaccount
case $KUBERNETES_SERVICE_HOST in
  *:*) api="https://[$KUBERNETES_SERVICE_HOST]:$KUBERNETES_SERVICE_PORT" ;;
  *) api="https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT" ;;
esac
cd "$(mktemp -d)"
echo "Authorization: Bearer $(cat $account/token)" >authorization

# must_create NAME FILE: false without a name, or if the Secret's file is mounted. A request to create an existing
# Secret would count against a ResourceQuota, and fail with 403 at a full one.
must_create() {
  [ -n "$1" ] || return 1
  [ -e "/consul/secrets/$2" ] || return 0
  echo "kept Secret $1"
  return 1
}

# create NAME FILE...: each file becomes a key. The Secret has no instance label, or Argo CD would prune it.
create() {
  name=$1
  shift
  data=
  for file; do data="$data${data:+,}\"$file\":\"$(base64 -w0 "$file")\""; done
  echo "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{\"name\":\"$name\"},\"data\":{$data}}" >request
  status=$(curl -sS --max-time 30 --cacert $account/ca.crt -H @authorization -H 'Content-Type: application/json' \
    --data-binary @request -o response -w '%{http_code}' "$api/api/v1/namespaces/$(cat $account/namespace)/secrets")
  # A ResourceQuota can also answer 409, with the reason Conflict. Kubernetes then repeats the Job.
  case $status:$(tr -d ' \n' <response) in
    201:*) echo "created Secret $name" ;;
    409:*'"reason":"AlreadyExists"'*) echo "kept Secret $name" ;;
    *)
      echo "cannot create Secret $name: status $status: $(cat response)" >&2
      exit 1
      ;;
  esac
}

if must_create "${GOSSIP_SECRET:-}" gossip; then
  key=$(consul keygen)
  printf %s "$key" >key
  create "$GOSSIP_SECRET" key
fi

if must_create "${ACL_SECRET:-}" metrics; then
  tokens="management agent dns metrics backup"
  for token in $tokens; do tr -d '\n' </proc/sys/kernel/random/uuid >"$token"; done
  create "$ACL_SECRET" $tokens
fi

if must_create "${TLS_SECRET:-}" ca.crt; then
  # The CA's key ends with this pod: nobody can issue another server certificate.
  consul tls ca create "-domain=$DOMAIN" "-days=$((DAYS + 1))" >/dev/null
  consul tls cert create -server "-domain=$DOMAIN" "-days=$DAYS" "$@" >/dev/null
  mv ./*-agent-ca.pem ca.crt
  mv ./*-0.pem tls.crt
  mv ./*-0-key.pem tls.key
  create "$TLS_SECRET" ca.crt tls.crt tls.key
fi

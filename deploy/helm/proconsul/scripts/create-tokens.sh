# Creates the policies and tokens of the agents, DNS, metrics and backups. Idempotent.
set -eu
umask 077

# call TOKEN METHOD PATH [CURL-ARGUMENT...]: prints the response, and fails if it is an error.
call() {
  echo "X-Consul-Token: $(cat "/consul/secrets/$1")" >/tmp/header
  method=$2 path=$3
  shift 3
  curl -sS --fail-with-body --max-time 30 ${CONSUL_CACERT:+--cacert "$CONSUL_CACERT"} -H @/tmp/header \
    -X "$method" "$@" "$CONSUL_HTTP_ADDR/v1/acl/$path"
}

# Kubernetes then repeats the Job.
fail() {
  echo "$1" >&2
  exit 1
}

# write PATH BODY
write() {
  response=$(echo "$2" | call management PUT "$1" --data-binary @-) || fail "cannot write $1: $response"
}

# grant NAME NUMBER RULES: the number gives the token a fixed accessor ID, under which a new secret replaces the old.
grant() {
  name="kubernetes-$1" accessor="6b387300-0000-4000-8000-00000000000$2"
  id=$(call management GET "policy/name/$name?consistent" 2>/dev/null | sed -nE 's/.*"ID": ?"([^"]+)".*/\1/p')
  write "policy${id:+/$id}" "{\"Name\":\"$name\",\"Rules\":\"$(echo "$3" | sed 's/"/\\"/g')\"}"
  if response=$(call "$1" GET "token/self?consistent" 2>&1); then
    echo "kept token $name"
    return
  fi

  # The old token may work and have added policies. It goes only for a new secret that the servers can accept.
  case $response in
    *"ACL not found"*) ;;
    *) fail "cannot check token $name: $response" ;;
  esac
  x='[0-9a-fA-F][0-9a-fA-F][0-9a-fA-F][0-9a-fA-F]'
  case $(cat "/consul/secrets/$1") in
    $x$x-$x-$x-$x-$x$x$x) ;;
    *) fail "cannot create token $name: its secret is not a UUID" ;;
  esac
  call management DELETE "token/$accessor" >/dev/null 2>&1 || true
  write token "{\"AccessorID\":\"$accessor\",\"SecretID\":\"$(cat "/consul/secrets/$1")\",
    \"Description\":\"$name\",\"Policies\":[{\"Name\":\"$name\"}]}"
  echo "created token $name"
}

until response=$(call management GET "token/self?consistent" 2>&1); do
  echo "waiting for a leader that accepts the management token: $response"
  sleep 1
done

grant agent 1 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'
grant dns 2 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } query_prefix "" { policy = "read" }'
grant metrics 3 'agent_prefix "" { policy = "read" }'
grant backup 4 'acl = "write"'

#!/bin/sh
# Runs after the first installation and after each upgrade, of .deb and .rpm alike.
set -e

config=/etc/proconsul.d
data=/var/lib/proconsul

# dpkg passes "configure" and the previous version, rpm the number of installed versions.
case "$1 ${2-}" in
  "configure " | "1 ") is_first=true ;;
  *) is_first=false ;;
esac

# Succeeds on a first installation that finds no data and no configuration of the operator.
is_fresh() {
  $is_first && [ -z "$(ls -A $data)" ] && [ "$(ls -A $config)" = agent.hcl ]
}

# provide MODE PATH: creates a directory of the agent's user. An existing one keeps its owner and mode, unless a first
# installation finds it empty, like a volume that was mounted for it.
provide() {
  if [ -L "$2" ]; then return; fi
  if [ -e "$2" ]; then
    if ! $is_first || [ -n "$(ls -A -I lost+found "$2")" ]; then return; fi
  fi
  install -d -m "$1" -o proconsul -g proconsul "$2"
}

# Writes a configuration that passes `operator security`, with secrets for this machine only. Discards the CA's key.
# The names sort first, so that the operator's files override them. after-remove.sh lists the same files.
# `cluster init` and `cluster join` recognize the two HCL files by their first lines, and move all aside.
harden() (
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  cd "$scratch"
  proconsul tls ca create >/dev/null
  proconsul tls cert create -server -days=1820 >/dev/null
  rm consul-agent-ca-key.pem
  gossip_key=$(proconsul keygen)
  token=$(proconsul keygen)
  echo "$token" >recovery.token
  cat >00-gossip.hcl <<END
# A key for this machine only. In a cluster, replace this whole file with one line: encrypt = "THE CLUSTER'S KEY"
encrypt              = "$gossip_key"
disable_keyring_file = true
END
  cat >00-hardening.hcl <<END
# Written at the first installation. Upgrades do not change it.
acl {
  enabled                  = true
  default_policy           = "deny"
  enable_token_persistence = true
  # Manages this agent even without a leader. recovery.token holds a copy, for -token-file.
  tokens { agent_recovery = "$token" }
}

tls {
  defaults {
    ca_file   = "$config/consul-agent-ca.pem"
    cert_file = "$config/dc1-server-consul-0.pem"
    key_file  = "$config/dc1-server-consul-0-key.pem"
  }
  internal_rpc {
    verify_incoming        = true
    verify_outgoing        = true
    verify_server_hostname = true
  }
}

audit {
  enabled = true
  sink "main" { path = "/var/log/proconsul/audit.json", rotate_duration = "24h", rotate_bytes = 25000000, rotate_max_files = 30 }
}

http_config { reject_kv_path_traversal = true }
END
  install -m 640 -g proconsul ./* $config
)

if ! getent group proconsul >/dev/null; then
  groupadd --system proconsul
fi
if ! getent passwd proconsul >/dev/null; then
  useradd --system --gid proconsul --home-dir $data --no-create-home --shell /usr/sbin/nologin proconsul
fi
# The configuration may hold keys and tokens. An upgrade unpacks it as root's, and keeps any other owner.
if $is_first; then from=; else from=--from=root:root; fi
chown $from root:proconsul $config
if [ -e $config/agent.hcl ]; then chown $from root:proconsul $config/agent.hcl; fi
# systemd creates a unit's directories only since version 235.
if $is_first; then install -d -m 700 -o proconsul -g proconsul $data; else provide 700 $data; fi
provide 700 /var/lib/proconsul-snapshots
provide 750 /var/log/proconsul
# This advice is not in agent.hcl: at an upgrade, any change to that file makes dpkg prompt those who have edited it.
if is_fresh; then
  harden
  echo 'To create a cluster, run "sudo proconsul cluster init -datacenter=NAME" on its first server.'
  echo 'To join one, run the command that "sudo proconsul cluster invite" prints there.'
fi

# A running agent keeps the old program, so that operators can restart a cluster one machine at a time.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi

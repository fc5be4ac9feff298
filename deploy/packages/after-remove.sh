#!/bin/sh
# The data stays until somebody purges the package; rpm knows no such word and never deletes it.
set -e

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
# rpm renames an edited configuration file when it removes the last version.
config=/etc/proconsul.d/agent.hcl
if [ "$1" = 0 ] && [ -e $config.rpmsave ] && [ ! -e $config ]; then
  mv $config.rpmsave $config
fi
if [ "$1" = purge ]; then
  rm -rf /var/lib/proconsul /var/log/proconsul
  # Backups stay.
  [ -L /var/lib/proconsul-snapshots ] || rm -d /var/lib/proconsul-snapshots 2>/dev/null || true
  # The files that after-install.sh generates. `tls cert create` gives the operator's certificates the same names, so
  # these go only with the generated configuration, and only if no other file names them.
  if [ -e /etc/proconsul.d/00-hardening.hcl ]; then
    rm /etc/proconsul.d/00-hardening.hcl
    settings=$(cat /etc/proconsul.d/*.hcl /etc/proconsul.d/*.json 2>/dev/null || true)
    for name in consul-agent-ca.pem dc1-server-consul-0.pem dc1-server-consul-0-key.pem; do
      case $settings in
        *"$name"*) ;;
        *) rm -f "/etc/proconsul.d/$name" ;;
      esac
    done
  fi
  rm -f /etc/proconsul.d/00-gossip.hcl /etc/proconsul.d/recovery.token
  # The files of `cluster init` and `cluster join`. The names in tls may be the operator's on other machines.
  if [ -e /etc/proconsul.d/cluster-security.hcl ]; then
    cd /etc/proconsul.d
    generated=$(cat cluster-security.hcl)
    rm -rf cluster-node.hcl cluster-security.hcl management.token setup/node-id setup/management.token.aside-* package-defaults
    settings=$(cat ./*.hcl ./*.json 2>/dev/null || true)
    # A client's setup writes no key.
    for name in tls/ca.pem tls/ca-key.pem; do
      case $settings in *"$name"*) continue ;; esac
      case $generated in *"$name"*) rm -f "$name" ;; esac
    done
    rm -d tls setup 2>/dev/null || true
  fi
fi

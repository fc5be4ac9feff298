#!/bin/sh
# dpkg calls it with "remove" or "upgrade", rpm with the number of versions that stay.
set -e

case $1 in
  remove | 0)
    if [ -d /run/systemd/system ]; then
      # Not `disable --now`, which systemd 219 may lack.
      systemctl stop proconsul-snapshot.service proconsul.service
      systemctl disable proconsul-snapshot.service proconsul.service
    fi
    ;;
esac

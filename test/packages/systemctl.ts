/** Stands in for `systemctl` in a chroot, for the calls that `cluster init` and `cluster join` make. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import type { SystemRoot } from "./system-root.ts";

const script = `#!/bin/sh
case "$*" in
  daemon-reload | "enable proconsul") exit ;;
  "start --no-block proconsul" | "stop proconsul") rm -f /run/systemd/result; : >"/run/systemd/$1" ;;
  *) echo "unexpected: systemctl $*" >&2; exit 1 ;;
esac
until [ -s /run/systemd/result ]; do sleep 0.1; done
grep -qx done /run/systemd/result || { cat /run/systemd/result >&2; exit 1; }
`;

/** The script passes each request as a file. The chroot needs `sleep` and `grep`. */
export function serveSystemctl(
  system: SystemRoot,
  unit: Readonly<Record<"start" | "stop", () => Promise<void>>>,
): Disposable {
  mkdirSync(system.path("/run/systemd/system"), { recursive: true });
  writeFileSync(system.path("/usr/bin/systemctl"), script, { mode: 0o755 });
  const respond = (result: unknown): void =>
    writeFileSync(system.path("/run/systemd/result"), String(result));
  const timer = setInterval(() => {
    for (const [verb, perform] of Object.entries(unit)) {
      const request = system.path(`/run/systemd/${verb}`);
      if (!existsSync(request)) continue;
      rmSync(request);
      perform().then(() => respond("done"), respond);
    }
  }, 100);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

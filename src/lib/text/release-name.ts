/** Reduces a version such as `v1.0.0-rc.1` to its key in `releaseLevels`. Returns other text unchanged. */
export function releaseOf(version: string): string {
  const release = /^v?(\d+\.\d+)(?:\.\d+)?(?:[-+][\w.+-]+)?$/u.exec(version)?.[1] ?? version;
  // `version` prints Consul's version, too.
  return release === "1.16" ? "consul" : release;
}

/** Reduces a version such as `v1.0.0-rc.1` to its key in `releaseLevels`. Returns other text unchanged. */
export function releaseOf(version: string): string {
  // The feature level rose within 1.0, whose short name stands for the first four candidates.
  if (/^v?1\.0\.\d+(?!-rc\.[1-4](?!\d))(?:[-+][\w.+-]+)?$/u.test(version)) return "1.0.0-rc.5";
  const release = /^v?(\d+\.\d+)(?:\.\d+)?(?:[-+][\w.+-]+)?$/u.exec(version)?.[1] ?? version;
  // `version` prints Consul's version, too.
  return release === "1.16" ? "consul" : release;
}

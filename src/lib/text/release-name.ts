/** Reduces a version such as `v1.2.3-full` to its key in `releaseLevels`. Returns other text unchanged. */
export function releaseOf(version: string): string {
  const [, minor, candidate] = /^v?(\d+\.\d+)(?:\.\d+)?(-rc\.\d+)?(?:[-+][\w.+-]+)?$/u.exec(version) ?? [];
  // `version` prints Consul's version, too.
  if (minor === "1.16") return "consul";
  if (minor !== "1.0" || version === minor) return minor ?? version;

  // The feature level rose within 1.0.
  return /^-rc\.[1-5]$/u.test(candidate ?? "") ? `1.0.0${candidate}` : "1.0.0-rc.6";
}

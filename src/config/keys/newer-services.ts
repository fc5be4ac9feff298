/** Warns about service fields of Consul 1.17 to 2.1 that have no effect. See `newerServiceFields`. */
import { isTree } from "../go-text.ts";
import { ignoredWarning, isEmptySetting } from "./ignored-keys.ts";
import type { Problems } from "../problems.ts";
import { settingAt, type SettingTree } from "../settings.ts";

const locality = {
  description: "Routes mesh traffic to instances in the same region and zone (Enterprise only).",
};

/** Records the warnings of a service and of its sidecar. */
export function warnOfIgnoredServiceFields(
  problems: Problems,
  service: SettingTree,
  label = `service ${JSON.stringify(service["name"] ?? "")}`,
): void {
  if (!isEmptySetting(service["locality"])) {
    problems.warn(`${label}: ${ignoredWarning("locality", locality)}`);
  }
  const sidecar = settingAt(service, "connect.sidecar_service");
  if (isTree(sidecar)) warnOfIgnoredServiceFields(problems, sidecar, `sidecar of ${label}`);
}

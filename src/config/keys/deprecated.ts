/** Migrates the deprecated keys of one source to their current names. */
import { goValue, isList } from "../go-text.ts";
import { deprecatedKeys } from "./keys-deprecated.ts";
import { settingAt, withoutSetting, withSetting, type SettingTree, type SettingValue } from "../settings.ts";

/** Settings under current key names, with deprecation warnings. */
export interface MigratedSettings {
  readonly tree: SettingTree;
  readonly warnings: readonly string[];
}

/** TLS version names from before Consul 1.12, which servers still send to clients. */
export const oldTlsVersions: ReadonlyMap<string, string> = new Map(
  Object.entries({
    "": "TLS_AUTO",
    tls10: "TLSv1_0",
    tls11: "TLSv1_1",
    tls12: "TLSv1_2",
    tls13: "TLSv1_3",
  }),
);

/** Applies the other settings that a deprecated key implies. */
function sideEffects(tree: SettingTree, oldPath: string): SettingTree {
  switch (oldPath) {
    case "acl_replication_token":
      return withSetting(tree, "acl.enable_token_replication", true);
    case "acl_datacenter":
      return withSetting(tree, "acl.enabled", true);
    case "verify_incoming":
      // Before 1.12 this key did not apply to gRPC. Preserve that.
      return settingAt(tree, "tls.grpc.verify_incoming") === undefined
        ? withSetting(tree, "tls.grpc.verify_incoming", false)
        : tree;
    default:
      return tree;
  }
}

function move(tree: SettingTree, value: SettingValue, newPath: string): SettingTree {
  const today = settingAt(tree, newPath);
  if (isList(value)) return withSetting(tree, newPath, [...(isList(today) ? today : []), ...value]);
  return today === undefined ? withSetting(tree, newPath, value) : tree;
}

/** Migrates the deprecated keys of one file or fragment. Warnings match Consul's order and wording. */
export function moveDeprecated(given: SettingTree): MigratedSettings {
  const warnings: string[] = [];
  let tree = given;
  for (const [oldPath, , newPath] of deprecatedKeys) {
    const value = settingAt(tree, oldPath);
    if (value === undefined || (isList(value) && value.length === 0)) continue;

    tree = withoutSetting(tree, oldPath);
    if (newPath === "") {
      warnings.push(`The '${oldPath}' field is deprecated and will be ignored.`);
      continue;
    }

    const newVersion =
      oldPath === "tls_min_version" && typeof value === "string" ? oldTlsVersions.get(value) : undefined;
    const isTaken = settingAt(tree, newPath) !== undefined;
    if (newVersion !== undefined && !isTaken) {
      warnings.push(
        `'tls_min_version' value '${goValue(value, "float64")}' is deprecated, please specify '${newVersion}' instead`,
      );
    }
    tree = sideEffects(move(tree, newVersion ?? value, newPath), oldPath);

    // The old stanza had a single key, so Consul's warning names the stanzas.
    const [oldName, newName] = oldPath.startsWith("raft_boltdb.")
      ? ["raft_boltdb", "raft_logstore.boltdb"]
      : [oldPath, newPath];
    warnings.push(`The '${oldName}' field is deprecated. Use the '${newName}' field instead.`);
  }

  return { tree, warnings };
}

/** Handles combinations of keys whose meaning changed between Consul 1.7 and 1.16. */
import { must } from "../lib/assert.ts";
import { quoteGo } from "../lib/go/quote.ts";
import { defaultSettings } from "./defaults.ts";
import { isEmptySetting } from "./keys/ignored-keys.ts";
import { deprecatedKeys } from "./keys/keys-deprecated.ts";
import type { Problems } from "./problems.ts";
import { Settings, settingAt, withoutSetting, withSetting, type SettingTree } from "./settings.ts";

/** Consul 1.12 and older served TLS on `ports.grpc` in this case, and 1.13.2 and newer serve plaintext. */
const issuedWithHttps = "ports.https is set and the servers issue this agent's certificate";

/** Returns why some Consul from 1.7 to 1.13 served TLS on `ports.grpc`, or `undefined` if it is plaintext. */
function grpcTlsReason(settings: Settings): string | undefined {
  const certFile = settings.text("tls.grpc.cert_file") ?? settings.text("tls.defaults.cert_file") ?? "";
  if (certFile !== "") return "gRPC has a certificate";
  if (settings.bool("auto_encrypt.tls") !== true && settings.bool("auto_config.enabled") !== true) {
    return undefined;
  }
  // The key exists from 1.13.2 on. Up to 1.12, the HTTPS port decided.
  const useAutoCert = settings.bool("tls.grpc.use_auto_cert");
  if (useAutoCert !== undefined) return useAutoCert ? "tls.grpc.use_auto_cert is true" : undefined;
  const hasHttps = (settings.number("ports.https") ?? 0) > 0;
  return hasHttps ? issuedWithHttps : undefined;
}

/** Not a key: no file can set it, so two listeners that are given the same address still conflict. */
const sharedGrpcMarker = "ports.grpc_is_shared";

/** Reports whether one listener serves both `ports.grpc` and `ports.grpc_tls`. */
export function isGrpcPortShared({ tree }: Settings): boolean {
  return settingAt(tree, sharedGrpcMarker) === true;
}

/**
 * Moves a `ports.grpc` that meant TLS before Consul 1.14 to `ports.grpc_tls`, with its addresses. Any value of
 * `ports.grpc_tls` selects today's meaning. So does a `tls` block in `given`, which Consul has since 1.12, if Consul
 * 1.16 accepts the configuration. Without that block, such a file can have either meaning, so the port serves both.
 */
function migrateGrpcPort(tree: SettingTree, problems: Problems, given: SettingTree): SettingTree {
  const settings = new Settings(tree);
  const port = settings.number("ports.grpc") ?? 0;
  if (port <= 0 || settings.number("ports.grpc_tls") !== undefined) return tree;
  const reason = grpcTlsReason(settings);
  if (reason === undefined) return tree;

  if (reason === issuedWithHttps && given["tls"] !== undefined) {
    const verifies =
      settings.bool("tls.grpc.verify_incoming") ?? settings.bool("tls.defaults.verify_incoming");
    problems.warn(
      `ports.grpc (${port}) serves plaintext, where Consul 1.12 served TLS because ${reason}. ` +
        (verifies === true ? "It requires no client certificate, despite verify_incoming. " : "") +
        "For TLS, set tls.grpc.use_auto_cert = true. To keep plaintext, set ports.grpc_tls = -1.",
    );
    return tree;
  }

  const address = settings.text("addresses.grpc");
  const rest = withoutSetting(withSetting(tree, "ports.grpc_tls", port), "addresses.grpc_tls");
  const withTls = address === undefined ? rest : withSetting(rest, "addresses.grpc_tls", address);

  if (reason === issuedWithHttps) {
    problems.warn(
      `ports.grpc (${port}) accepts both plaintext and TLS, because ${reason}. ` +
        "For only TLS, set tls.grpc.use_auto_cert = true. For only plaintext, set ports.grpc_tls = -1.",
    );
    return withSetting(withTls, sharedGrpcMarker, true);
  }

  problems.warn(
    `ports.grpc (${port}) serves TLS, as before Consul 1.14, because ${reason} and ports.grpc_tls is not set. ` +
      "To keep TLS, rename ports.grpc and addresses.grpc to grpc_tls. For plaintext, set ports.grpc_tls = -1.",
  );
  return withoutSetting(withSetting(withTls, "ports.grpc", -1), "addresses.grpc");
}

/** Clears `connect.native` of services without a port, which Consul 1.9 accepts and today's catalog rejects. */
function migrateNativeServices(tree: SettingTree, problems: Problems): SettingTree {
  const given = new Settings(tree).objects("services");
  const services = given.map((service) => {
    const { name, port = 0, ports = [], socket_path: socket = "" } = service;
    const isReachable = port !== 0 || socket !== "" || !isEmptySetting(ports);
    if (isReachable || settingAt(service, "connect.native") !== true) return service;
    problems.warn(
      `service ${quoteGo(typeof name === "string" ? name : "")}: connect.native has no effect without a port. The service can still get certificates and call other services.`,
    );
    return withoutSetting(service, "connect.native");
  });
  return given.length === 0 ? tree : { ...tree, services };
}

/** Drops the `auto_encrypt` key of the other role. Consul 1.7 ignores it, so servers and clients can share a file. */
function migrateAutoEncrypt(tree: SettingTree, problems: Problems): SettingTree {
  const [path, role] =
    tree["server"] === true ? ["auto_encrypt.tls", "server"] : ["auto_encrypt.allow_tls", "client"];
  if (settingAt(tree, path) !== true) return tree;
  problems.warn(`${path} has no effect on a ${role}`);
  return withSetting(tree, path, false);
}

/** Reads an empty ACL policy as the default, except where that would allow every request. */
function migrateEmptyPolicies(tree: SettingTree, problems: Problems): SettingTree {
  const hasAcls = settingAt(tree, "acl.enabled") === true;
  let result = tree;
  for (const path of hasAcls ? ["acl.down_policy"] : ["acl.down_policy", "acl.default_policy"]) {
    if (settingAt(tree, path) !== "") continue;
    problems.warn(`${path} is empty, so its default applies`);
    result = withSetting(result, path, must(settingAt(defaultSettings(), path), "the key has a default"));
  }
  return result;
}

/** Rewrites merged settings of Consul 1.7 to 1.14 to their current form, and warns of each change. */
export function migrateOlderSettings(tree: SettingTree, problems: Problems, given: SettingTree): SettingTree {
  const steps = [migrateAutoEncrypt, migrateGrpcPort, migrateNativeServices, migrateEmptyPolicies];
  return steps.reduce((result, step) => step(result, problems, given), tree);
}

/**
 * Warns where older versions resolved two conflicting keys the other way. `given` holds the merged files with their
 * deprecated keys in place. No warning contains a value, since some are secrets.
 */
export function precedenceWarnings(given: SettingTree, effective: SettingTree): readonly string[] {
  const warnings: string[] = [];
  for (const [path, stanza, listener] of [
    ["verify_incoming_rpc", "internal_rpc", "RPC"],
    ["verify_incoming_https", "https", "HTTPS"],
  ] as const) {
    const conflicts = given["verify_incoming"] === true && given[path] === false;
    if (!conflicts || settingAt(effective, `tls.${stanza}.verify_incoming`) !== false) continue;
    warnings.push(
      `${path} = false overrides verify_incoming = true, so ${listener} requires no client certificate. Before Consul 1.12 it required one: remove ${path} to keep that.`,
    );
  }

  const aclKeys = deprecatedKeys.filter(([path]) => /^(?:enable_)?acl_/u.test(path));
  for (const [oldPath, , newPath] of aclKeys) {
    const [old, current] = [given[oldPath], settingAt(given, newPath)];
    if (old === undefined || current === undefined || old === current) continue;
    if (settingAt(effective, newPath) !== old) continue;
    warnings.push(
      `${oldPath} overrides ${newPath}, because its file is read later. In Consul 1.9, ${newPath} applied: remove ${oldPath} to keep that.`,
    );
  }

  const isOverridden =
    settingAt(given, "acl.enabled") === false && settingAt(effective, "acl.enabled") === true;
  if (isOverridden && given["acl_datacenter"] !== undefined) {
    warnings.push(
      "acl_datacenter enables ACLs despite acl.enabled = false. In Consul 1.9 they were disabled: use primary_datacenter to keep that.",
    );
  }

  return warnings;
}

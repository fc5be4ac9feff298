/** The configuration that `cluster init` and `cluster join` write, and its conflicts with the user's files. */
import { hostname } from "node:os";
import { basename, join } from "node:path";
import { noArgs } from "../../config/agent-flags.ts";
import { isTree } from "../../config/go-text.ts";
import { loadAgentConfig, type LoadedConfig } from "../../config/load.ts";
import { settingAt, withSetting, type SettingTree, type SettingValue } from "../../config/settings.ts";
import type { ConfigPath } from "../../config/sources.ts";
import { fileConfigReader } from "../../runtime/data/config-reader.ts";
import type { JoinReply } from "../../wire/joining/structs.ts";
import { configHost } from "../config-host.ts";
import { nodeDefaults, type DefaultsPlan } from "./defaults.ts";
import { fileNames, SetupError, type ConfigFiles, type Machine } from "./machine.ts";
import {
  detectedAddressNote,
  givenAddressNote,
  interfaceOf,
  notedAddress,
  routableAddresses,
} from "../../config/address/detected-address.ts";
import { isIdle, type HostNetwork } from "../../config/address/host-network.ts";

/** Values by dotted key. */
export type FlatSettings = Readonly<Record<string, SettingValue | undefined>>;

export interface NodePlan extends DefaultsPlan {
  /** The address to use unless the user has chosen one. */
  readonly detectedAddress: string | undefined;
  readonly retryJoin: readonly string[];
  /** The data directory shows that the configuration was not restored from another machine. */
  readonly isSameMachine?: boolean;
}

export const nodeKeys = ["node_name", "server", "data_dir", "bind_addr", "advertise_addr"] as const;

/** Keys that would start a second cluster from an empty disk, or get the log or the credentials from elsewhere. */
const forbiddenKeys = [
  "bootstrap",
  "bootstrap_expect",
  "acl.tokens.initial_management",
  "auto_config.enabled",
  "etcd",
];
/** Keys that would replace the cluster's CA or certificate on the RPC port. */
const certificateKeys = ["ca_path", "cert_file", "key_file"].flatMap((key) => [
  `tls.defaults.${key}`,
  `tls.internal_rpc.${key}`,
]);

export function nodeName({ flags, user, previous }: Machine): string {
  const name =
    flags.node ??
    user.text("node_name") ??
    previous.text("node_name") ??
    hostname().replace(/\..*/u, "").toLowerCase();
  if (!/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/u.test(name) || name === "localhost") {
    throw new SetupError(
      `${JSON.stringify(name)} cannot be a node name: give -node a unique name of at most 63 lowercase letters, digits and inner hyphens`,
    );
  }
  return name;
}

/** Returns the first address on the default route's interface, or else the only address. Prefers IPv4. */
export function detectAddress(network: HostNetwork): string | undefined {
  const running = network.interfaces().filter((one) => !isIdle(one) && !one.flags.includes("loopback"));
  const outbound = network.defaultInterface() ?? network.defaultInterface(6);
  const routed = running.filter(({ name }) => name === outbound);
  const all = (routed.length > 0 ? routed : running).flatMap(routableAddresses);
  const ipv4 = all.filter((address) => !address.includes(":"));
  const candidates = ipv4.length > 0 ? ipv4 : all;
  if (routed.length === 0 && candidates.length > 1) return undefined;
  return candidates.find((address) => network.isExpiring?.(address) !== true) ?? candidates[0];
}

/** Ignores addresses that `-bind` replaces, and those that are gone, if the files come from another machine. */
function previousAddresses(
  { host, flags, user, previous }: Machine,
  { isSameMachine = false }: NodePlan,
): readonly (string | undefined)[] {
  const bind = previous.text("bind_addr") ?? "";
  const isKept =
    interfaceOf(host.network, bind) !== undefined ||
    /^127\.|\{\{/u.test(bind) ||
    (isSameMachine && bind !== "");
  return isKept && (flags.bind ?? user.text("bind_addr") ?? bind) === bind
    ? [bind, previous.text("advertise_addr")]
    : [];
}

/** Returns the addresses, and the comment that records their origin. A stored address may lack it. */
function chooseAddresses(
  machine: Machine,
  plan: NodePlan,
): Record<"bind" | "advertise" | "note", string | undefined> {
  const { host, flags, user, nodeText = "" } = machine;
  const [previousBind, previousAdvertise] = previousAddresses(machine, plan);
  const [givenBind, givenAdvertise] = [
    flags.bind ?? user.text("bind_addr"),
    flags.advertise ?? user.text("advertise_addr"),
  ];

  const bind = givenBind ?? previousBind ?? plan.detectedAddress;
  if (bind === undefined) {
    throw new SetupError("cannot tell which address the other machines reach: give it with -bind");
  }

  const isWildcard = bind === "0.0.0.0";
  const advertise = givenAdvertise ?? previousAdvertise ?? (isWildcard ? plan.detectedAddress : undefined);
  const [address = "", given, kept] = isWildcard
    ? [advertise, givenAdvertise, previousAdvertise]
    : [bind, givenBind, previousBind];

  if (
    given !== undefined ||
    givenAdvertise === address ||
    (kept !== undefined && nodeText.includes(givenAddressNote))
  ) {
    return { bind, advertise, note: givenAddressNote };
  }
  const isDetected = kept === undefined || kept === notedAddress(nodeText);
  return { bind, advertise, note: isDetected ? detectedAddressNote(host.network, address) : undefined };
}

/** Returns the settings that belong to this machine, and that no user file may contradict. */
export function nodeSettings(machine: Machine, plan: NodePlan): FlatSettings {
  const { bind, advertise } = chooseAddresses(machine, plan);
  return {
    node_name: nodeName(machine),
    server: plan.isServer,
    data_dir: machine.dataDir,
    bind_addr: bind,
    advertise_addr: advertise,
  } satisfies Record<(typeof nodeKeys)[number], unknown>;
}

export async function renderNodeFile(machine: Machine, plan: NodePlan): Promise<string> {
  const node = nodeSettings(machine, plan);
  const { note } = chooseAddresses(machine, plan);
  const text = renderFile("This machine's settings", {
    ...node,
    retry_join: plan.retryJoin.length === 0 ? undefined : plan.retryJoin,
    ...(await nodeDefaults(machine, plan, node)),
  });
  return note === undefined ? text : `${text}${note}\n`;
}

export interface SecurityPlan extends Partial<JoinReply> {
  readonly isServer: boolean;
  readonly recoveryToken: string;
}

/** Leaves out the settings whose values `plan` lacks. */
export function securitySettings({ configDir }: Machine, plan: SecurityPlan): FlatSettings {
  const { isServer } = plan;
  const ca = join(configDir, fileNames.ca);
  return {
    datacenter: plan.Datacenter,
    primary_datacenter: plan.PrimaryDatacenter,
    domain: plan.Domain,
    encrypt: plan.GossipKey || undefined,
    "acl.enabled": true,
    "acl.default_policy": plan.ACLDefaultPolicy,
    "acl.down_policy": plan.ACLDownPolicy,
    "acl.enable_key_list_policy": plan.ACLKeyListPolicy,
    "acl.tokens.agent": plan.AgentToken,
    "acl.tokens.dns": plan.DNSToken,
    "acl.tokens.agent_recovery": plan.recoveryToken,
    "connect.enabled": plan.ConnectEnabled,
    [isServer ? "auto_encrypt.allow_tls" : "auto_encrypt.tls"]: true,
    "tls.defaults.ca_file": ca,
    "tls.internal_rpc.ca_key_file": isServer ? join(configDir, fileNames.caKey) : undefined,
    "tls.internal_rpc.verify_incoming": isServer,
    "tls.internal_rpc.verify_outgoing": true,
    "tls.internal_rpc.verify_server_hostname": true,
  };
}

export function renderSecurityFile(settings: FlatSettings): string {
  return renderFile("The cluster's settings and secrets", settings);
}

function renderFile(title: string, settings: FlatSettings): string {
  let tree: SettingTree = {};
  for (const [key, value] of Object.entries(settings)) {
    if (value !== undefined) tree = withSetting(tree, key, value);
  }
  const header = `# ${title}, from "cluster init" or "cluster join". Put your own in another file.`;
  return [header, ...renderBlock(tree), ""].join("\n");
}

/** HCL reads no escape and no closing quote between `${` and `}`. */
function renderValue(value: SettingValue | undefined): string {
  return JSON.stringify(value).replaceAll("${", String.raw`\u0024{`);
}

function renderBlock(tree: SettingTree): readonly string[] {
  return Object.entries(tree).flatMap(([key, value]) =>
    isTree(value)
      ? [`${key} {`, ...renderBlock(value).map((line) => `  ${line}`), "}"]
      : [`${key} = ${renderValue(value)}`],
  );
}

function normalized(key: string, value: SettingValue): SettingValue {
  if (typeof value !== "string") return value;
  return /^domain$|datacenter$/u.test(key)
    ? value.toLowerCase().replace(/\.$/u, "")
    : value.replace(/\/$/u, "");
}

/** Names the user's files and keys that contradict `wanted`, but no values, which may be secrets. */
export function findConflicts(
  { userFiles, securityText }: ConfigFiles,
  wanted: FlatSettings,
): readonly string[] {
  const forbidden =
    securityText === undefined
      ? [...forbiddenKeys, ...certificateKeys, "tls.internal_rpc.ca_file"]
      : forbiddenKeys;
  return userFiles.flatMap(({ name, tree }) => {
    const differing = Object.entries(wanted).filter(
      ([key, value]) =>
        value !== undefined &&
        !Array.isArray(value) &&
        normalized(key, settingAt(tree, key) ?? value) !== normalized(key, value),
    );
    const keys = [
      ...forbidden.filter((key) => Boolean(settingAt(tree, key))),
      ...differing.map(([key]) => key),
    ];
    return keys.length === 0 ? [] : [`${name}: ${keys.join(", ")}`];
  });
}

export function requireNoConflicts(machine: Machine, wanted: FlatSettings): void {
  const lines = findConflicts(machine, wanted).map((line) => `  ${line}`);
  if (lines.length > 0) {
    throw new SetupError(
      ["these settings conflict with the cluster's. Remove them, and run the command again:", ...lines].join(
        "\n",
      ),
    );
  }
}

/** Loads the configuration that the agent would have with the `planned` files. Throws `ConfigError`. */
export function previewConfig(
  { configDir, userFiles }: Machine,
  planned: Readonly<Record<string, string>>,
): LoadedConfig {
  const texts = new Map(Object.entries(planned).map(([name, text]) => [join(configDir, name), text]));
  for (const { name, text } of userFiles) texts.set(join(configDir, basename(name)), text);
  const stat = (path: string): ConfigPath => {
    const text = texts.get(path);
    return text === undefined
      ? fileConfigReader.stat(path)
      : { kind: "file", bytes: () => Buffer.from(text) };
  };
  return loadAgentConfig({
    ...configHost({ stat }),
    args: { ...noArgs, configPaths: [...texts.keys()].toSorted() },
  });
}

export function loadWrittenConfig({ configDir }: Machine): LoadedConfig {
  return loadAgentConfig({ ...configHost(), args: { ...noArgs, configPaths: [configDir] } });
}

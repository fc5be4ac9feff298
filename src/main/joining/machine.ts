/** The machine that `cluster init` or `cluster join` sets up: its directories, and the configuration that it has. */
import { basename, dirname, join, resolve } from "node:path";
import type { SetupContext } from "../../cli/host.ts";
import { mergeSettings } from "../../config/merge.ts";
import { fileSchema } from "../../config/schema.ts";
import { Settings, settingAt, withoutSetting, type SettingTree } from "../../config/settings.ts";
import { findSources, parseSource, type ConfigSource } from "../../config/sources.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { decodeNamedFile } from "../../lib/text/text-file.ts";
import { fileConfigReader } from "../../runtime/data/config-reader.ts";
import { createDirectory, writeOwned, type Access, type Account } from "../../runtime/joining/files.ts";
import { withCurrentAddress } from "../../config/address/detected-address.ts";

/** The machine cannot be set up. The message includes the remedy. */
export class SetupError extends ProconsulError {
  readonly code = "cluster-setup";
}

/** Paths in the configuration directory. The two HCL files sort after the package's `agent.hcl`, and so override it. */
export const fileNames = {
  node: "cluster-node.hcl",
  security: "cluster-security.hcl",
  ca: "tls/ca.pem",
  caKey: "tls/ca-key.pem",
  nodeId: "setup/node-id",
  managementToken: "management.token",
  recoveryToken: "recovery.token",
} as const;

export const packageConfigDir = "/etc/proconsul.d";
export const packageDataDir = "/var/lib/proconsul";
/** The first words of the configuration files that deploy/packages/after-install.sh generates. */
const generatedHeaders: Readonly<Record<string, string>> = {
  "00-gossip.hcl": "# A key for this machine only.",
  "00-hardening.hcl": "# Written at the first installation.",
};
const generatedTlsFiles = ["consul-agent-ca.pem", "dc1-server-consul-0.pem", "dc1-server-consul-0-key.pem"];

export interface UserFile extends ConfigSource {
  readonly tree: SettingTree;
}

export interface Machine extends SetupContext, ConfigFiles {
  readonly configDir: string;
  readonly dataDir: string;
  /** The agent's user, if the Linux package is in use. */
  readonly account: Account | undefined;
  readonly hasUnit: boolean;
}

export interface ConfigFiles {
  /** Names of the package's generated configuration files. */
  readonly generated: readonly string[];
  /** Files that neither the package nor an earlier run has generated. */
  readonly userFiles: readonly UserFile[];
  readonly user: Settings;
  /** Settings that an earlier run has written. */
  readonly previous: Settings;
  readonly nodeText: string | undefined;
  /** Content of the security file, which a run writes last. */
  readonly securityText: string | undefined;
}

export async function readOptional({ host }: SetupContext, path: string): Promise<string | undefined> {
  return (await host.files.exists(path)) ? decodeNamedFile(path, await host.files.read(path)) : undefined;
}

export async function readManagementToken(machine: Machine): Promise<string | undefined> {
  return (
    (await readOptional(machine, join(machine.configDir, fileNames.managementToken)))?.trim() || undefined
  );
}

async function packageAccount({ host }: SetupContext, configDir: string): Promise<Account | undefined> {
  const unit = "/usr/lib/systemd/system/proconsul.service";
  if (configDir !== packageConfigDir || !(await host.files.exists(unit))) return undefined;
  if (process.getuid?.() !== 0) {
    throw new SetupError(`only root can write ${configDir}: use sudo, or give -config-dir and -data-dir`);
  }
  const [, , uid, gid] = (await host.outputOf(["getent", "passwd", "proconsul"])).split(":");
  return { uid: Number(uid), gid: Number(gid) };
}

/** Drops the placeholders of the package's `agent.hcl`. That file stays, since an upgrade would put it back. */
function parseFile(source: ConfigSource): UserFile {
  let { tree } = parseSource(source);
  if (resolve(source.name) === join(packageConfigDir, "agent.hcl")) {
    for (const [key, value] of Object.entries({
      server: true,
      bind_addr: "127.0.0.1",
      data_dir: packageDataDir,
    })) {
      if (settingAt(tree, key) === value) tree = withoutSetting(tree, key);
    }
  }
  return { ...source, tree };
}

function merged(files: readonly UserFile[]): Settings {
  return new Settings(files.reduce<SettingTree>((all, { tree }) => mergeSettings(fileSchema, all, tree), {}));
}

function isGenerated({ name, text }: ConfigSource): boolean {
  const header = generatedHeaders[basename(name)];
  return header !== undefined && text.startsWith(header);
}

export function classifyFiles(sources: readonly ConfigSource[]): ConfigFiles {
  const files = sources.map(parseFile);
  const own = [fileNames.node, fileNames.security].map((wanted) =>
    files.find(({ name }) => basename(name) === wanted),
  );
  const userFiles = files.filter((file) => !own.includes(file) && !isGenerated(file));
  return {
    generated: files.filter(isGenerated).map(({ name }) => basename(name)),
    userFiles,
    user: merged(userFiles),
    previous: merged(own.filter((file) => file !== undefined)),
    nodeText: own[0]?.text,
    securityText: own[1]?.text,
  };
}

/** Changes nothing. */
export async function inspectMachine(context: SetupContext): Promise<Machine> {
  const { host, flags } = context;
  const configDir = resolve(flags["config-dir"] || packageConfigDir);
  const account = await packageAccount(context, configDir);
  const missing = new SetupError("without the Linux package, give -config-dir and -data-dir");
  if (account === undefined && !flags["config-dir"]) throw missing;
  const paths = (await host.files.exists(configDir)) ? [configDir] : [];
  const { sources } = findSources(fileConfigReader, paths, undefined);
  const files = classifyFiles(sources.map((source) => withCurrentAddress(source, host.network)));
  const { user, previous } = files;
  const dataDir =
    flags["data-dir"] || user.text("data_dir") || previous.text("data_dir") || (account && packageDataDir);
  if (dataDir === undefined) throw missing;
  return {
    ...context,
    configDir,
    dataDir: resolve(dataDir),
    account,
    hasUnit: account !== undefined && (await host.files.exists("/run/systemd/system")),
    ...files,
  };
}

/** With the package, the agent reads its configuration through its group, and cannot change it. */
function configAccess({ account }: Machine, mode: number): Access {
  return account === undefined ? { mode: mode & 0o700 } : { mode, owner: { uid: 0, gid: account.gid } };
}

/** Writes files into the configuration directory, in order. */
export async function writeConfigFiles(
  machine: Machine,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    const path = join(machine.configDir, name);
    await createDirectory(dirname(path), configAccess(machine, 0o750));
    await writeOwned(
      path,
      text,
      name === fileNames.managementToken ? { mode: 0o600 } : configAccess(machine, 0o640),
    );
  }
}

/** Returns the operator's file that mentions `name`, as a setting or a script's argument may. */
export function namingFile({ userFiles }: ConfigFiles, name: string): string | undefined {
  return userFiles.find(({ text }) => text.replaceAll("\\/", "/").includes(name))?.name;
}

export async function moveGeneratedAside(machine: Machine): Promise<void> {
  const { host, out, configDir, generated, securityText } = machine;
  if (generated.length === 0) return;
  const target = join(configDir, "package-defaults");
  await createDirectory(target, { mode: 0o700 });

  // `tls cert create` gives the operator's certificates the same names.
  const secrets = generatedTlsFiles.filter((name) => namingFile(machine, name) === undefined);
  // A restored directory has brought its own recovery token.
  if (securityText === undefined) secrets.push(fileNames.recoveryToken);
  for (const name of [...secrets, ...generated]) {
    if (await host.files.exists(join(configDir, name))) {
      await host.files.rename(join(configDir, name), join(target, name));
    }
  }
  out(`Moved the package's generated files to ${target}.`);
}

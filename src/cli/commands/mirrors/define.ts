/** `mirror create` and `update`. */
import { readMirror, writeMirror, type MirrorDefinition } from "../../../client/mirrors/mirrors.ts";
import { defaultMaxDeletePercent, writtenTarget } from "../../../domain/mirrors.ts";
import { renderGoDuration } from "../../../lib/go/duration.ts";
import {
  listFlag,
  optionalDurationFlag,
  optionalIntFlag,
  optionalStringFlag,
} from "../../../lib/go/flag-table.ts";
import { parseCertificateFile, parseKeyFile } from "../../../lib/tls/pem-file.ts";
import { connect } from "../../client-flags.ts";
import { CommandFailure, defineCommand, type CommandContext } from "../../command.ts";
import { fileSource, loadDataSource, loadToken, parseSource } from "../../data-source.ts";
import { exitCodes, mirrorFlags, nameOf, orMirrorFailure, reportOutcome } from "./shared.ts";

const flags = {
  ...mirrorFlags,
  from: listFlag("URL of an agent of the source. Repeat it, or separate with commas, for failover."),
  prefix: optionalStringFlag("Prefix to copy; / for all keys.", "prefix"),
  "target-prefix": optionalStringFlag(
    "Local prefix of the copy; that of the source by default, / for none.",
    "prefix",
  ),
  exclude: listFlag(
    "Full prefix of source keys that are not copied, such as app/local/. Repeat it for several; no wildcards, and commas do not separate.",
  ),
  delay: optionalDurationFlag("Time to wait before a change is applied.", "duration"),
  "max-delete-percent": optionalIntFlag(
    `Deleting a larger share of the keys needs a confirmation; 1 to 100, ${defaultMaxDeletePercent} by default.`,
    "percent",
  ),
  "source-namespace": optionalStringFlag("Namespace at the source; its token's by default.", "name"),
  "source-token-file": optionalStringFlag("File with the source's ACL token; - for standard input.", "file"),
  "source-ca-file": optionalStringFlag("CA certificates of the source.", "file"),
  "source-client-cert": optionalStringFlag("Client certificate for the source.", "file"),
  "source-client-key": optionalStringFlag("Key of that certificate.", "file"),
  "source-tls-server-name": optionalStringFlag("Expected name in the source's certificate.", "name"),
};

type Context = CommandContext<typeof flags>;
type Settings = Omit<MirrorDefinition, "Name" | "Token" | "TLS"> & {
  readonly TLS: Omit<MirrorDefinition["TLS"], "PrivateKey">;
};

const defaults: Settings = {
  From: [],
  Prefix: "",
  TargetPrefix: "",
  Exclude: [],
  SourceNamespace: "",
  Delay: "0s",
  MaxDeletePercent: 0,
  TLS: { CACert: "", ClientCert: "", ServerName: "" },
};

const loadFailure = "Error loading the source's credentials: ";

/** An absent flag gives `undefined`, and an empty one "", which removes the setting. */
async function loadPem(
  { host }: Context,
  path: string | undefined,
  parse: typeof parseKeyFile,
): Promise<string | undefined> {
  if (path === undefined || path === "") return path;
  const content = await loadDataSource(host, `@${path}`, loadFailure);
  return parseSource("", loadFailure, () => parse(path, content));
}

async function loadSourceToken({ host }: Context, path: string | undefined): Promise<string | undefined> {
  if (path === undefined || path === "") return path;
  const token = await loadToken(host, fileSource(path), loadFailure);
  if (token === "") throw new CommandFailure(`${loadFailure}${path} has no token`);
  return token;
}

/** Rejects 0 too: the API reads it as the default, which allows more than the operator asked for. */
function checkMaxDeletePercent({ flags: { "max-delete-percent": percent } }: Context): void {
  if (percent !== undefined && (percent < 1 || percent > 100)) {
    throw new CommandFailure("Error! -max-delete-percent must be between 1 and 100");
  }
}

/** Refuses a pattern or a list before the keys that it was meant to exclude are copied. */
function checkExclusions({ flags: { exclude } }: Context, prefix: string): void {
  for (const one of exclude) {
    const shown = JSON.stringify(one);
    if (one.includes("*")) {
      throw new CommandFailure(
        `Error! -exclude=${shown} has a wildcard. Pass a plain prefix, such as app/local/`,
      );
    }
    if (prefix === "" ? one.includes("/,") : one.replaceAll(", ", ",").includes(`,${prefix}`)) {
      throw new CommandFailure(`Error! -exclude=${shown} is a list. Repeat -exclude for each prefix`);
    }
  }
}

/** Keeps the settings for which no flag is given. */
async function applyFlags(context: Context, Name: string, stored: Settings): Promise<MirrorDefinition> {
  const { flags: given } = context;
  const from = given.from.flatMap((list) => list.split(",")).map((address) => address.trim());
  const Prefix = given.prefix === "/" ? "" : (given.prefix ?? stored.Prefix);
  checkExclusions(context, Prefix);

  return {
    Name,
    From: from.length === 0 ? stored.From : from,
    Prefix,
    TargetPrefix: given["target-prefix"] ?? writtenTarget(stored),
    Exclude: given.exclude.length === 0 ? stored.Exclude : given.exclude.filter((prefix) => prefix !== ""),
    SourceNamespace: given["source-namespace"] ?? stored.SourceNamespace,
    Delay: given.delay === undefined ? stored.Delay : renderGoDuration(given.delay),
    MaxDeletePercent: given["max-delete-percent"] ?? stored.MaxDeletePercent,
    Token: await loadSourceToken(context, given["source-token-file"]),
    TLS: {
      CACert: (await loadPem(context, given["source-ca-file"], parseCertificateFile)) ?? stored.TLS.CACert,
      ClientCert:
        (await loadPem(context, given["source-client-cert"], parseCertificateFile)) ?? stored.TLS.ClientCert,
      PrivateKey: await loadPem(context, given["source-client-key"], parseKeyFile),
      ServerName: given["source-tls-server-name"] ?? stored.TLS.ServerName,
    },
  };
}

export const mirrorCreateCommand = defineCommand({
  usage: "mirror create [options] -name=NAME -from=URL -prefix=PREFIX",
  writes: "cluster",
  about: `Makes this cluster's leader copy a KV prefix from another Proconsul or Consul cluster.

    $ {program} mirror create -name=config -from=http://hub.example.com:8500 -prefix=app/
    $ {program} mirror create -name=config -from=https://hub1:8501,https://hub2:8501 -prefix=app/ \\
        -source-token-file=hub.token -source-ca-file=hub-ca.pem -delay=10m

The copy refuses local writes. The source need not be reachable: the mirror keeps trying.

Your token needs operator:write and write access to the target prefix. The source's token needs read access
to the source prefix.`,
  exitCodes,
  flags,
  run: async (context) => {
    const name = nameOf(context);
    if (context.flags.from.length === 0) throw new CommandFailure("Missing the required -from flag");
    // An unset shell variable must not select the whole store.
    if (!context.flags.prefix) {
      throw new CommandFailure("Missing the required -prefix flag; / copies all keys");
    }
    checkMaxDeletePercent(context);
    const definition = await applyFlags(context, name, defaults);
    const client = await connect(context);
    const mirror = await orMirrorFailure("creating the mirror", writeMirror(client, definition, 0));
    return reportOutcome(context, client, mirror);
  },
});

export const mirrorUpdateCommand = defineCommand({
  usage: "mirror update [options] NAME",
  writes: "cluster",
  about: `Changes the given settings of a mirror, and keeps the others.

    $ {program} mirror update -delay=5m config
    $ {program} mirror update -source-token-file=new.token config

-from and -exclude replace the stored lists, and an empty value removes a setting; for the delay, pass
-delay=0s. Pass the token and the client key again if you change the address or the source namespace, or copy
more of the source's keys.`,
  exitCodes,
  flags,
  run: async (context) => {
    const name = nameOf(context);
    if (context.flags.prefix === "") throw new CommandFailure("Error! -prefix is empty; / copies all keys");
    checkMaxDeletePercent(context);
    const client = await connect(context);
    const stored = await orMirrorFailure("reading the mirror", readMirror(client, name));
    const writing = writeMirror(client, await applyFlags(context, name, stored), stored.ModifyIndex);
    return reportOutcome(context, client, await orMirrorFailure("updating the mirror", writing));
  },
});

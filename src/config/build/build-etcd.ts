/** Builds the configuration of the etcd consensus engine. */
import { prefixPattern } from "../../wire/etcd/layout.ts";
import type { EtcdConfig } from "../config.ts";
import { durationMs, durationMsAtLeast, nonEmpty, type BuildContext } from "../readers.ts";

const requestBytesMin = 32_768;
const prefixLengthMax = 256;
const defaultPort = "2379";

/** Returns `undefined` unless this is a server with `consensus = "etcd"`. Errors are recorded in the context. */
export function buildEtcd(context: BuildContext): EtcdConfig | undefined {
  const { settings, problems } = context;
  const engine = settings.text("consensus") ?? "raft";
  const given = settings.strings("etcd.endpoints").flatMap((list) => list.split(","));

  if (engine !== "etcd") {
    if (engine !== "raft") problems.stop(`consensus must be "raft" or "etcd", not ${JSON.stringify(engine)}`);
    else if (given.length > 0) problems.stop(`etcd.endpoints requires 'consensus = "etcd"'`);
    return undefined;
  }
  if (settings.bool("server") !== true) {
    problems.warn(`consensus = "etcd" has no effect on a client, which talks only to servers`);
    return undefined;
  }

  if (given.length === 0) problems.stop(`'consensus = "etcd"' requires etcd.endpoints or -etcd-endpoint`);
  if (settings.bool("bootstrap") === true || (settings.number("bootstrap_expect") ?? 0) !== 0) {
    problems.warn("bootstrap and bootstrap_expect have no effect with etcd: the first server to start leads");
  }

  const requestBytesMax = settings.number("etcd.max_request_bytes") ?? 0;
  if (requestBytesMax < requestBytesMin) {
    problems.stop(`etcd.max_request_bytes cannot be ${requestBytesMax}. Must be at least ${requestBytesMin}`);
  }

  const endpoints = given.map((text, at) => parseEndpoint(context, text.trim(), at + 1));
  return {
    endpoints,
    prefix: buildPrefix(context),
    ...buildUser(context, endpoints),
    tls: buildEtcdTls(context, endpoints),
    leaseTtlMs: durationMsAtLeast(context, "etcd.lease_ttl", "2s"),
    startupTimeoutMs: durationMs(context, "etcd.startup_timeout"),
    requestBytesMax,
    compacts: settings.bool("etcd.compact") ?? false,
  };
}

/** Never repeats the text, which may hold a password. */
function parseEndpoint({ problems }: BuildContext, text: string, number: number): string {
  const name = `etcd.endpoints: endpoint ${number}`;
  const [, scheme, host, port = defaultPort] =
    /^(https?):\/\/([\w.-]+|\[[\d.:a-f]+\])(?::(\d{1,5}))?\/?$/iu.exec(text) ?? [];
  if (text.includes("@")) problems.stop(`${name} has a user: use etcd.username and etcd.password`);
  else if (scheme === undefined || Number(port) < 1 || Number(port) > 65_535) {
    problems.stop(`${name} must have the form http://HOST:PORT or https://HOST:PORT`);
  }
  return `${scheme?.toLowerCase()}://${host}:${port}`;
}

function buildPrefix({ settings, problems }: BuildContext): string {
  const datacenter = (settings.text("datacenter") ?? "").toLowerCase();
  const prefix = (nonEmpty(settings.text("etcd.prefix")) ?? `/proconsul/${datacenter}`).replace(/\/+$/u, "");
  if (!prefixPattern.test(prefix) || prefix.length > prefixLengthMax) {
    problems.stop(
      `etcd.prefix must be a name of at most ${prefixLengthMax} letters, digits and the characters / . _ -`,
    );
  }
  return prefix;
}

function buildUser(
  { settings, problems }: BuildContext,
  endpoints: readonly string[],
): Pick<EtcdConfig, "username" | "passwordFile"> {
  const username = nonEmpty(settings.text("etcd.username"));
  const passwordFile = nonEmpty(settings.text("etcd.password_file"));
  const sources = [nonEmpty(settings.text("etcd.password")), passwordFile].filter((one) => one !== undefined);
  if (username === undefined && sources.length > 0) problems.stop("an etcd password requires etcd.username");
  if (username !== undefined && sources.length !== 1) {
    problems.stop("etcd.username requires either etcd.password or etcd.password_file");
  }
  if (username !== undefined && endpoints.some((url) => url.startsWith("http:"))) {
    problems.warn("the etcd password is sent unencrypted: use https endpoints");
  }
  return { username, passwordFile };
}

function buildEtcdTls({ settings, problems }: BuildContext, endpoints: readonly string[]): EtcdConfig["tls"] {
  const tls = {
    caFile: nonEmpty(settings.text("etcd.tls.ca_file")),
    certFile: nonEmpty(settings.text("etcd.tls.cert_file")),
    keyFile: nonEmpty(settings.text("etcd.tls.key_file")),
    serverName: nonEmpty(settings.text("etcd.tls.server_name")),
  };
  if ((tls.certFile === undefined) !== (tls.keyFile === undefined)) {
    problems.stop("etcd.tls.cert_file and etcd.tls.key_file must be set together");
  }
  if (
    Object.values(tls).some((one) => one !== undefined) &&
    endpoints.some((url) => url.startsWith("http:"))
  ) {
    problems.stop("etcd.tls is set, but an endpoint in etcd.endpoints begins with http://: use https://");
  }
  return tls;
}

/** Cross-key validation and warnings. Source: Consul's agent/config/builder.go, `validate`, and observed behavior. */
import { tryParseJson } from "../../lib/text/json-path.ts";
import { dnsLabelWarning } from "../../wire/definitions/dns-label.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { Config } from "../config.ts";
import { CaSettingsError, builtInSettings } from "./ca-settings.ts";
import { checkAddressesUnique } from "./build-addresses.ts";
import { checkAutoConfig } from "./check-auto-config.ts";
import { checkLogStore } from "./build-cluster.ts";
import { warnBadIps } from "./build-listeners.ts";
import { initialCaConfig } from "./initial-ca-config.ts";
import { metaProblem } from "../../domain/metadata-rules.ts";
import { nodeIdProblem } from "../node-id.ts";
import { allKeys, type KeyPath } from "../keys/keys.ts";
import { durationMs, type BuildContext } from "../readers.ts";
import { labelProblem } from "../../domain/ui/label.ts";
import { tryParseGoDurationMs } from "../../lib/go/duration.ts";

function basicNameProblem(field: string, value: string): string | undefined {
  if (/^[a-z0-9_-]+$/u.test(value)) return undefined;
  return `${field} can only contain lowercase alphanumeric, - or _ characters. received: ${quoteGo(value)}`;
}

function checkIdentity({ problems }: BuildContext, config: Config): void {
  const stop = (problem: string | undefined): void => {
    if (problem !== undefined) problems.stop(problem);
  };
  if (config.datacenter === "") stop("datacenter cannot be empty");
  else stop(basicNameProblem("datacenter", config.datacenter));
  if (config.primaryDatacenter !== config.datacenter) {
    stop(basicNameProblem("primary_datacenter", config.primaryDatacenter));
  }
  if (config.dataDir === undefined && !config.devMode) {
    problems.stop("data_dir cannot be empty", "Pass -data-dir=PATH, or -dev to keep the data in memory.");
  }
  if (config.nodeName === "") stop("node_name cannot be empty");
  if (config.nodeId !== undefined) {
    const problem = nodeIdProblem(config.nodeId);
    if (problem !== undefined) stop(`failed to setup node ID: specified NodeID is invalid: ${problem}`);
  }
  const meta = metaProblem(config.nodeMeta);
  if (meta !== undefined) stop(`node_meta invalid: ${meta}`);
}

function warnNodeName({ problems }: BuildContext, name: string): void {
  const quoted = quoteGo(name);
  const warning = dnsLabelWarning(name);
  if (warning !== undefined) problems.warn(`Node name ${quoted} ${warning}`);
}

function checkBootstrap({ problems }: BuildContext, config: Config): void {
  const { bootstrap, bootstrapExpect: expect, server } = config;
  if (bootstrap && !server) problems.stop("'bootstrap = true' requires 'server = true'");
  if (expect < 0) {
    problems.stop(`bootstrap_expect cannot be ${expect}. Must be greater than or equal to zero`);
  }
  if (expect > 0 && !server) problems.stop("'bootstrap_expect > 0' requires 'server = true'");
  if (expect > 0 && config.devMode) problems.stop("'bootstrap_expect > 0' not allowed in dev mode");
  if (expect > 0 && bootstrap) {
    problems.stop("'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive");
  }
}

function warnBootstrap({ problems }: BuildContext, config: Config): void {
  const { bootstrap, bootstrapExpect: expect } = config;
  const see = "Use three or five servers; see docs/operate/sizing.md in the manual";
  if (!config.server) return;
  if (!config.devMode && !bootstrap && expect === 2) {
    problems.warn(`bootstrap_expect = 2: writes stop when either server fails. ${see}`);
  }
  if (!bootstrap && expect > 2 && expect % 2 === 0) {
    problems.warn(
      `bootstrap_expect is even number: ${expect} servers survive no more failures than ${expect - 1}. ${see}`,
    );
  }
  if (bootstrap && expect === 0) problems.warn("bootstrap = true: do not enable unless necessary");
  if (!config.devMode && !bootstrap && expect > 1) {
    problems.warn(`bootstrap_expect > 0: expecting ${expect} servers`);
  }
}

function isHttpUrl(text: string): boolean {
  return /^https?:/iu.test(text) && URL.canParse(text);
}

function checkUi({ problems }: BuildContext, config: Config): void {
  const { ui } = config;
  const path = quoteGo(ui.contentPath);
  if (!/^[A-Za-z0-9/_-]+$/u.test(ui.contentPath)) {
    problems.stop(`ui-content-path can only contain alphanumeric, -, _, or /. received: ${path}`);
  }
  if (/^\/v\d+\/$/u.test(ui.contentPath)) {
    problems.stop(`ui-content-path cannot have 'v[0-9]'. received: ${path}`);
  }
  if (!config.devMode && ui.enabled && ui.dir !== undefined) {
    problems.stop(
      "Both the ui_config.enabled and ui_config.dir (or -ui and -ui-dir) were specified. " +
        "Keep the first for the built-in web UI, or the second to serve the files of a folder",
    );
  }
  checkUiMetrics(problems, ui);
  const invalidLabel = ui.label && labelProblem(ui.label);
  if (invalidLabel !== undefined) problems.stop(`ui_config.label.${invalidLabel}`);
}

function isJsonObject(text: string): boolean {
  const value = tryParseJson(text);
  return value === null || (typeof value === "object" && !Array.isArray(value));
}

function checkUiMetrics(problems: BuildContext["problems"], ui: Config["ui"]): void {
  const { metricsProvider: provider, metricsProviderOptionsJson: options, metricsProxyBaseUrl: base } = ui;
  const providerProblem =
    provider === undefined ? undefined : basicNameProblem("ui_config.metrics_provider", provider);
  if (providerProblem !== undefined) problems.stop(providerProblem);
  if (options !== undefined && !isJsonObject(options)) {
    problems.stop(
      `ui_config.metrics_provider_options_json must be empty or a string containing a valid JSON object. received: ${quoteGo(options)}`,
    );
  }

  if (base !== undefined && !isHttpUrl(base)) {
    problems.stop(
      `ui_config.metrics_proxy.base_url must be a valid http or https URL. received: ${quoteGo(base)}`,
    );
  }
  for (const path of ui.metricsProxyPathAllowlist) {
    if (/^\/[^?#]*$/u.test(path)) continue;
    problems.stop(`ui_config.metrics_proxy.path_allowlist: path ${quoteGo(path)} is not an absolute path`);
  }

  for (const [name, url] of Object.entries(ui.dashboardUrlTemplates)) {
    const problem = basicNameProblem("ui_config.dashboard_url_templates key names", name);
    if (problem !== undefined) problems.stop(problem);
    if (isHttpUrl(url)) continue;
    problems.stop(
      `ui_config.dashboard_url_templates values must be a valid http or https URL. received: ${quoteGo(url)}`,
    );
  }
}

function checkMesh({ settings, problems }: BuildContext, config: Config): void {
  const { server } = config;
  if (settings.bool("connect.enable_mesh_gateway_wan_federation") === true) {
    if (!config.connectEnabled) {
      problems.stop("'connect.enable_mesh_gateway_wan_federation=true' requires 'connect.enabled=true'");
    }
    if (!server) {
      problems.stop("'connect.enable_mesh_gateway_wan_federation = true' requires 'server = true'");
    }
    if (config.nodeName.includes("/")) {
      problems.stop(
        "'connect.enable_mesh_gateway_wan_federation = true' requires that 'node_name' not contain '/' characters",
      );
    }
    if (config.join.retryWan.length > 0) {
      problems.stop(
        "'retry_join_wan' is incompatible with 'connect.enable_mesh_gateway_wan_federation = true'",
      );
    }
  }

  if (settings.strings("primary_gateways").length > 0) {
    if (!server) problems.stop("'primary_gateways' requires 'server = true'");
    else if (config.primaryDatacenter === config.datacenter) {
      problems.stop("'primary_gateways' should only be configured in a secondary datacenter");
    }
  }

  const provider = settings.text("connect.ca_provider") ?? "";
  if (!["", "consul", "vault", "aws-pca"].includes(provider)) {
    problems.stop(`${provider} is not a valid CA provider`);
  }
  // As in Consul, without an explicit provider the settings are validated only when a server becomes leader.
  if (provider === "consul") checkCaSettings(settings, problems);
}

function checkCaSettings(settings: BuildContext["settings"], problems: BuildContext["problems"]): void {
  try {
    builtInSettings(initialCaConfig(settings).settings);
  } catch (error) {
    if (!(error instanceof CaSettingsError)) throw error;
    problems.stop(error.message);
  }
}

function checkAutomation({ settings, problems }: BuildContext, config: Config): void {
  const { server } = config;
  if (server && tryParseGoDurationMs(settings.text("advertise_reconnect_timeout") ?? "0s") !== 0) {
    problems.stop("advertise_reconnect_timeout can only be used on a client");
  }
}

/** Parses every duration, so that invalid values of unused keys are reported too. */
function checkDurations(context: BuildContext): void {
  for (const { path, type } of allKeys) {
    if (type === "duration" && !/[[<]/u.test(path)) durationMs(context, path as KeyPath<"duration">);
  }
}

function checkOther({ settings, problems }: BuildContext, config: Config): void {
  const burst = settings.number("cache.entry_fetch_max_burst") ?? 0;
  if (burst <= 0) problems.stop(`cache.entry_fetch_max_burst must be strictly positive, was: ${burst}`);
  // A negative rate is no limit.
  if (settings.number("cache.entry_fetch_rate") === 0) {
    problems.stop("cache.entry_fetch_rate must be strictly positive, was: 0");
  }
  if ((settings.text("segment") ?? "") !== "" || settings.objects("segments").length > 0) {
    problems.stop("Network segments are not supported in this version of Consul");
  }
  const { datacenter } = config;
  const reserved = ["service", "connect", "node", "query", "addr", datacenter];
  if (reserved.some((label) => (config.dns.altDomain ?? "").startsWith(`${label}.`))) {
    problems.stop(`alt_domain cannot start with {service,connect,node,query,addr,${datacenter}}`);
  }
}

function warnOther({ settings, problems }: BuildContext, config: Config): void {
  const streaming = settings.bool("rpc.enable_streaming");
  if (config.server && settings.bool("use_streaming_backend") === true && streaming === false) {
    problems.warn("use_streaming_backend = true requires rpc.enable_streaming on servers");
  }
  if (!config.server && streaming === true) {
    problems.warn("rpc.enable_streaming = true has no effect when not running in server mode");
  }

  if (settings.bool("auto_encrypt.allow_tls") === true && !config.tls.internalRpc.verifyIncoming) {
    problems.warn(
      "if auto_encrypt.allow_tls is turned on, tls.internal_rpc.verify_incoming should be enabled. Without it, the servers accept RPC from any host. Set it, or tls.defaults.verify_incoming, as soon as all clients have certificates",
    );
  }

  if (
    config.checksConfig.enableScriptChecks &&
    !config.acl.enabled &&
    config.http.allowWriteFrom.length === 0
  ) {
    problems.warn(
      "using enable-script-checks without ACLs and without allow_write_http_from is DANGEROUS: anyone who reaches the HTTP API can run commands on this host. enable_local_script_checks allows only the scripts of configuration files; see docs/secure/checklist.md in the manual",
    );
  }
}

/** Runs cross-key validation and records errors and warnings. */
export function checkConfig(context: BuildContext, config: Config): void {
  checkIdentity(context, config);
  checkDurations(context);
  checkUi(context, config);
  warnNodeName(context, config.nodeName);
  checkBootstrap(context, config);
  checkMesh(context, config);
  if (config.server) checkLogStore(context);
  checkAddressesUnique(context, config.addresses);
  checkAutomation(context, config);
  checkAutoConfig(context, config);
  checkOther(context, config);
  warnBootstrap(context, config);
  warnOther(context, config);
  warnBadIps(context);
}

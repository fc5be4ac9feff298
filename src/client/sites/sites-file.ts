/**
 * Parses a sites file, in HCL or JSON. It reads none of the files that the sites name.
 *
 *     defaults { ca_file = "ca.pem" }
 *     site "ams" { address = "https://ams:8501"  token_file = "ams.token"  wave = 1 }
 */
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseSettingsText } from "../../wire/hcl/settings-text.ts";
import { parseAddress } from "../http/address.ts";
import { ClientSettingsError } from "../http/errors.ts";
import { toUserObject } from "../json/user-json.ts";
import { blocksOf, parseSettings, tlsKeys, unknownKey, type SiteSettings } from "./site-settings.ts";
import type { Site } from "./site.ts";

/** A site before its credentials are loaded. `settings` include the file's defaults. */
export interface SiteDefinition extends Omit<Site, "client"> {
  /** All URLs of the site, beginning with `address`. */
  readonly addresses: readonly string[];
  readonly settings: SiteSettings;
}

const namePattern = /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._-]{0,63}$/u;

/** Returns the sites in the file's order. Throws `DecodeError` that names a position or a site. */
export function parseSitesFile(text: string): readonly SiteDefinition[] {
  const reject = (message: string): never => {
    throw new DecodeError(message);
  };
  const root = toUserObject(parseSettingsText(text, { format: "hcl", warn: reject, onOverride: reject }));
  const rootKeys = ["site", "defaults"];
  const stray = Object.keys(root).find((key) => !rootKeys.includes(key));
  if (stray !== undefined) reject(unknownKey(stray, rootKeys));
  const defaults = within("defaults", () => parseDefaults(root["defaults"]));
  const named = within("site", () => blocksOf(root["site"])).flatMap((block) => Object.entries(block));
  if (named.length === 0) reject('it has no site; add one, such as: site "ams" { address = "…" }');
  const sites = named.map(([name, value]) => {
    if (["name", "address"].includes(name) && typeof value === "string") {
      reject('a site lacks its name: write site "NAME" { … }');
    }
    return within(`site ${quoteGo(name)}`, () => parseSite(name, value, defaults));
  });
  assertDistinct(sites);
  const lastWave = sites.reduce((wave, { settings }) => Math.max(wave, settings.wave ?? 0), 0) + 1;
  return sites.map((site) => ({ ...site, wave: site.settings.wave ?? lastWave }));
}

function within<Value>(where: string, parse: () => Value): Value {
  try {
    return parse();
  } catch (cause) {
    if (!(cause instanceof DecodeError || cause instanceof ClientSettingsError)) throw cause;
    throw new DecodeError(`${where}: ${cause.message}`, { cause });
  }
}

function parseDefaults(value: unknown): SiteSettings {
  const [block = {}, second] = blocksOf(value);
  if (second !== undefined) throw new DecodeError("it is given twice");
  const own = ["address", "addresses", "ui_url"].find((key) => key in block);
  if (own !== undefined) throw new DecodeError(`${own} belongs in a site`);
  return parseSettings(block);
}

type ParsedSite = Omit<SiteDefinition, "wave">;

function parseSite(name: string, value: unknown, defaults: SiteSettings): ParsedSite {
  if (!namePattern.test(name)) {
    throw new DecodeError(
      'a name has up to 64 letters, digits, ".", "_" and "-", and starts with a letter or digit',
    );
  }
  const [block = {}, second] = blocksOf(value);
  if (second !== undefined) throw new DecodeError("it is given twice");
  const own = parseSettings(block);
  const settings = withDefaults(own, defaults);
  if (((settings.cert_file ?? "") === "") !== ((settings.key_file ?? "") === "")) {
    throw new DecodeError("cert_file and key_file must be set together");
  }
  const addresses = (own.addresses ?? [own.address ?? ""]).map((one) => addressOf(one, own, settings));
  const [address = ""] = addresses;
  if (new Set(addresses.map(shapeOf)).size > 1) {
    throw new DecodeError("all addresses must have the same scheme and path");
  }
  const uiUrl = own.ui_url || (address.startsWith("unix:") ? undefined : `${address}/ui/`);
  if (uiUrl !== undefined && !/^https?:\/\/[^\s/@]+(?:\/\S*)?$/u.test(uiUrl)) {
    throw new DecodeError("ui_url must be an http:// or https:// URL without credentials");
  }
  return { name, labels: settings.labels ?? {}, address, addresses, uiUrl, settings };
}

/** Of two keys that exclude each other, a site's replaces both defaults. An empty string unsets a default. */
function withDefaults(own: SiteSettings, defaults: SiteSettings): SiteSettings {
  return {
    ...defaults,
    ...(("token_file" in own || "token_env" in own) && { token_file: "", token_env: "" }),
    ...(("ca_file" in own || "ca_path" in own) && { ca_file: "", ca_path: "" }),
    ...own,
    labels: { ...defaults.labels, ...own.labels },
  };
}

/** An address without a scheme uses HTTPS if the site has any TLS setting. */
function addressOf(address: string, own: SiteSettings, settings: SiteSettings): string {
  if (address === "") throw new DecodeError("address is missing");
  if (!address.startsWith("unix://") && /[@?#]/u.test(address)) {
    throw new DecodeError("address must not have credentials, a query or a fragment");
  }
  const scheme = tlsKeys.some((key) => Boolean(settings[key])) ? "https" : "http";
  const url = address.includes("://") ? address : `${scheme}://${address}`;
  const { endpoint, pathPrefix } = parseAddress(url, false);
  // Otherwise the token would travel in the clear, although the file suggests TLS.
  const unused = endpoint.secure ? undefined : tlsKeys.find((key) => Boolean(own[key]));
  if (unused !== undefined) throw new DecodeError(`${unused} needs an https:// address`);
  if (endpoint.kind === "unix") return url;
  if (!/^(?:\[[^\]]+\]|[^:[\]]+)(?::\d+)?$/u.test(endpoint.authority)) {
    throw new DecodeError("address must have a host, and may have a port: https://HOST:8501");
  }
  return `${endpoint.secure ? "https" : "http"}://${endpoint.authority}${pathPrefix}`;
}

/** Returns the parts that a failover must keep. A change of scheme could send the token in the clear. */
function shapeOf(address: string): string {
  const { endpoint, pathPrefix } = parseAddress(address, false);
  return JSON.stringify([endpoint.kind, endpoint.secure, pathPrefix]);
}

/** A copied block with the old address would count one cluster twice, and miss another. */
function assertDistinct(sites: readonly ParsedSite[]): void {
  const names = new Set<string>();
  const targets = new Map<string, string>();
  for (const { name, addresses, settings } of sites) {
    if (names.has(name.toLowerCase())) throw new DecodeError(`site ${quoteGo(name)}: it is given twice`);
    names.add(name.toLowerCase());
    for (const address of addresses) {
      const target = JSON.stringify([
        address.toLowerCase(),
        settings.namespace ?? "",
        settings.tls_server_name ?? "",
      ]);
      const other = targets.get(target);
      if (other === name) throw new DecodeError(`site ${quoteGo(name)}: it lists an address twice`);
      if (other !== undefined) {
        throw new DecodeError(`site ${quoteGo(name)}: it has the same address as site ${quoteGo(other)}`);
      }
      targets.set(target, name);
    }
  }
}

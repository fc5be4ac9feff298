/** Exercises each consumer of a token. An exercise resolves only after an effect that needs the current token. */
import { generateKeyPairSync } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import type { TokenKind } from "../../../src/domain/agent-tokens.ts";
import type { Secrets, Site } from "./site.ts";

/** `mark` is a name that no earlier exercise has used. */
type Exercise = (site: Site, round: { readonly mark: string; readonly secrets: Secrets }) => Promise<unknown>;

const shows = (site: Site, path: string, text: string): Promise<unknown> =>
  site.until(`${text} in ${path}`, async () =>
    JSON.stringify(await site.call("primary", `GET ${path}`)).includes(text),
  );

async function failAndPass(site: Site, service: string): Promise<void> {
  for (const Status of ["critical", "passing"]) {
    await site.call("encrypted", `PUT /v1/agent/check/update/service:${service}`, { body: { Status } });
    await shows(site, `/v1/health/checks/${service}`, Status);
  }
}

/** Registers what must outlive the tokens that were current at its registration. */
export async function registerWithoutToken(site: Site): Promise<void> {
  await setAliasTarget(site, "passing");
  for (const body of [
    { Name: "plain", Check: { TTL: "1h" } },
    { Name: "alias", Check: { AliasNode: "far" } },
    { Name: "proxy", Kind: "connect-proxy", Port: 1, Proxy: { DestinationServiceName: "plain" } },
  ])
    await site.call("encrypted", "PUT /v1/agent/service/register", { body, token: "" });
}

const setAliasTarget = (site: Site, Status: string): Promise<unknown> =>
  site.call("primary", "PUT /v1/catalog/register", {
    body: { Node: "far", Address: "127.0.0.1", Check: { Name: "up", Status } },
  });

export const consumers: Record<TokenKind, Record<string, Exercise>> = {
  default: {
    "requests without a token": (site, { mark }) =>
      site.call("encrypted", `PUT /v1/kv/${mark}`, { token: "" }),
    "registrations without a token": (site) => failAndPass(site, "plain"),
    "alias checks": async (site) => {
      for (const status of ["warning", "passing"]) {
        await setAliasTarget(site, status);
        await shows(site, "/v1/health/checks/alias", `"Status":"${status}"`);
      }
    },
    "central configuration": async (site, { mark }) => {
      const body = { Kind: "proxy-defaults", Name: "global", Config: { mark } };
      await site.call("primary", "PUT /v1/config", { body });
      await shows(site, "/v1/catalog/service/proxy", mark);
    },
    watches: async (site, { mark }) => {
      await site.call("primary", "PUT /v1/kv/watched", { body: mark });
      await site.until("the handler", () =>
        readFileSync(site.path("watched"), "utf8").includes(btoa(`"${mark}"`)),
      );
    },
  },
  agent: {
    deregistrations: async (site, { mark }) => {
      const Name = `${mark}-short`;
      await site.call("configured", "PUT /v1/agent/service/register", { body: { Name } });
      await shows(site, `/v1/catalog/service/${Name}`, Name);
      await site.call("configured", `PUT /v1/agent/service/deregister/${Name}`);
      await site.until(
        "its removal",
        async () => (await site.call<[]>("primary", `GET /v1/catalog/service/${Name}`)).length === 0,
      );
    },
    coordinates: async (site) => {
      const read = async () =>
        JSON.stringify(await site.call("primary", "GET /v1/coordinate/node/encrypted"));
      const before = await read().catch(() => "");
      await site.until("a new coordinate", async () => (await read()) !== before);
    },
    "remote execution": (site, { mark }) =>
      site.until("the output", async () => {
        const { stdout } = await site.agents.primary.cli(
          "exec",
          `-token=${site.root}`,
          "-node=encrypted",
          `echo ${mark}`,
        );
        return stdout.includes(`encrypted: ${mark}`);
      }),
    "certificate renewals, and the replication token's for the secondary CA": async (site) => {
      const clients = [site.agents.encrypted, site.agents.configured];
      const seen = clients.map((client) => client.output().length);
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
      const Config = { PrivateKey: privateKey.export({ type: "sec1", format: "pem" }) };
      await site.call("primary", "PUT /v1/connect/ca/configuration", {
        body: { Provider: "consul", Config },
      });
      await site.until("both renewals", () =>
        clients.every((client, at) => client.output().includes("renewed the certificate", seen[at])),
      );
      const { ActiveRootID } = await site.call<{ ActiveRootID: string }>(
        "primary",
        "GET /v1/connect/ca/roots",
      );
      await shows(site, "/v1/connect/ca/roots?dc=dc2", `"ActiveRootID":"${ActiveRootID}"`);
    },
  },
  agent_recovery: {
    "the agent's routes": (site, { secrets }) =>
      site.call("encrypted", "GET /v1/agent/self", { token: secrets.agent_recovery }),
  },
  replication: {
    policies: async (site, { mark }) => {
      await site.call("primary", "PUT /v1/acl/policy", { body: { Name: mark } });
      await shows(site, "/v1/acl/policies?dc=dc2", mark);
    },
    "config entries": async (site, { mark }) => {
      await site.call("primary", "PUT /v1/config", { body: { Kind: "service-defaults", Name: mark } });
      await shows(site, "/v1/config/service-defaults?dc=dc2", mark);
    },
    namespaces: async (site, { mark }) => {
      await site.call("primary", "PUT /v1/namespace", { body: { Name: mark } });
      await shows(site, "/v1/namespaces?dc=dc2", mark);
    },
  },
  config_file_service_registration: { "services from files": (site) => failAndPass(site, "filed") },
  dns: {
    queries: async (site, { mark }) => {
      await site.call("primary", "PUT /v1/catalog/register", { body: { Node: mark, Address: "127.0.0.1" } });
      const resolver = new Resolver();
      resolver.setServers([`${site.agents.encrypted.address}:8600`]);
      await site.until("the address", () => resolver.resolve4(`${mark}.node.consul`));
    },
  },
  initial_management: {
    "the leader": (site, { secrets }) =>
      site.until("the token", () =>
        site.call("primary", "GET /v1/acl/tokens", { token: secrets.initial_management }),
      ),
  },
  external_checks: {
    "the monitor": async (site, { mark }) => {
      const { address } = site.agents.primary;
      const Check = { Name: "tcp", Definition: { TCP: `${address}:8500`, Interval: "1s" } };
      const body = {
        Node: `${mark}-external`,
        Address: address,
        NodeMeta: { "external-node": "true" },
        Check,
      };
      await site.call("primary", "PUT /v1/catalog/register", { body });
      await shows(site, `/v1/health/node/${body.Node}`, "passing");
    },
  },
};

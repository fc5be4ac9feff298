import { createPublicKey } from "node:crypto";
import type { ConfigKind } from "../../../src/wire/structs/config/entry.ts";
import { issuer } from "../base.ts";
import { entry, Meta, type Sample } from "../sample.ts";

export const meshReads = [
  "discovery-chain/db",
  "internal/ui/service-topology/web?kind=",
  "internal/ui/services",
  "catalog/gateway-services/in",
  "catalog/gateway-services/out",
  "connect/intentions/check?source=a&destination=web",
];

const headers = { Add: { a: "v" }, Set: { s: "v" }, Remove: ["r#"] };
const EnvoyExtensions = [
  { Name: "builtin/lua", Arguments: { ProxyType: "connect-proxy", Listener: "inbound", Script: "-- x" } },
];
const JWKS = btoa(JSON.stringify({ keys: [createPublicKey(issuer.publicKey).export({ format: "jwk" })] }));
export const Parents = [{ Kind: "api-gateway", Name: "api" }];

type Body = { readonly Name?: string } & Readonly<Record<string, unknown>>;

/** Text is the reason why a kind has no body. */
const bodies: Readonly<Record<ConfigKind, string | readonly Body[]>> = {
  "proxy-defaults": [
    {
      Name: "global",
      Config: { protocol: "http", free: "v" },
      EnvoyExtensions,
      AccessLogs: { Enabled: true, TextFormat: "t" },
    },
  ],
  "service-defaults": [
    {
      Name: "web",
      Meta,
      EnvoyExtensions,
      UpstreamConfig: { Overrides: [{ Name: "db#", ConnectTimeoutMs: 1 }] },
    },
    { Name: "external", Destination: { Addresses: ["h#.test"], Port: 1 } },
  ],
  "service-resolver": [
    {
      Name: "db",
      Subsets: { a: { Filter: "Service.Port==1" } },
      Failover: { "*": { Targets: [{ Service: "f#" }] } },
      LoadBalancer: { Policy: "maglev", HashPolicies: [{ Field: "header", FieldValue: "h#" }] },
    },
  ],
  "service-router": [
    {
      Name: "db",
      Routes: [
        {
          Match: {
            HTTP: {
              PathRegex: "/a",
              Header: [{ Name: "h#", Regex: "a" }],
              QueryParam: [{ Name: "q#", Exact: "a" }],
            },
          },
          Destination: { Service: "r#", RetryOnStatusCodes: [500], RequestHeaders: headers },
        },
      ],
    },
  ],
  "service-splitter": [
    { Name: "db", Splits: [{ Weight: 0, Service: "z#", RequestHeaders: headers }, { Weight: 100 }] },
  ],
  "service-intentions": [
    {
      Name: "web",
      Sources: [
        { Name: "s#", Action: "allow", Description: "d" },
        {
          Name: "l7",
          Permissions: [{ Action: "deny", HTTP: { PathPrefix: "/#", Header: [{ Name: "h#", Regex: "a" }] } }],
        },
        { Name: "*", Action: "deny" },
      ],
    },
  ],
  "ingress-gateway": [
    {
      Name: "in",
      Listeners: [{ Port: 8080, Protocol: "http", Services: [{ Name: "db#", Hosts: ["h#.test"] }] }],
    },
  ],
  "terminating-gateway": [{ Name: "out", Services: [{ Name: "t#", SNI: "s", CAFile: "c" }] }],
  "exported-services": [{ Name: "default", Services: [{ Name: "e#", Consumers: [{ Peer: "p#" }] }] }],
  mesh: [
    {
      TLS: {
        Incoming: { TLSMinVersion: "TLSv1_2", CipherSuites: ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"] },
      },
    },
  ],
  "api-gateway": [
    { Name: "api", Listeners: [{ Name: "l#", Port: 8081, Protocol: "http", Hostname: "h#.test" }] },
  ],
  "http-route": [
    {
      Name: "r",
      Parents,
      Hostnames: ["h#.test"],
      Rules: [
        { Matches: [{ Path: { Match: "prefix", Value: "/#" } }], Services: [{ Name: "db#", Weight: 1 }] },
      ],
    },
  ],
  "tcp-route": [{ Name: "r", Parents: [{ Kind: "api-gateway", Name: "api#" }], Services: [{ Name: "db#" }] }],
  "jwt-provider": [
    {
      Name: "j",
      Issuer: "i",
      Audiences: ["a#"],
      JSONWebKeySet: { Local: { JWKS } },
      Locations: [{ Cookie: { Name: "c#" } }],
    },
  ],
  "file-system-certificate": [{ Name: "c", Certificate: "c.pem", PrivateKey: "k.pem" }],
  "sameness-group": "is always refused",
  "inline-certificate": "holds only a certificate and its key, which are invalid once stretched",
  "bound-api-gateway": "only the leader writes it",
};

export const configSamples = Object.entries(bodies).flatMap(([Kind, list]): readonly Sample[] =>
  (typeof list === "string" ? [] : list).map((body) => {
    const name = body.Name ?? Kind;
    return {
      route: "PUT /v1/config",
      name: `${Kind}/${name}`,
      // Gives the gateways something to route.
      before:
        Kind === "api-gateway"
          ? [entry("http-route", "r", { Parents, Rules: [{ Services: [{ Name: "db" }] }] })]
          : [],
      fixed: { Kind },
      body,
      reads: [`config/${Kind}`, ...meshReads],
      removal: [`DELETE config/${Kind}/${name}`],
    };
  }),
);

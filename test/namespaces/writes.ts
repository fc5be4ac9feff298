/** A valid request for each route that changes a namespace. All rows are named `a`, in every namespace. */
import type { Ids } from "../wake-ups/probes.ts";
import { jwtMethod } from "../wake-ups/writes.ts";

export type Write = readonly [line: string, body?: unknown];

/** Routes of a namespace that need no sample, and why. */
export const withoutSample: Readonly<Record<string, string>> = {
  "POST /v1/acl/login": "the caller's token plays no part",
  "POST /v1/acl/oidc/auth-url": "the caller's token plays no part",
  "POST /v1/acl/oidc/callback": "the caller's token plays no part",
  "PUT /v1/acl/record/{accessor}": "it stores no row, and this server has no recorder",
  "DELETE /v1/acl/record/{accessor}": "it stores no row, and this server has no recorder",
  "POST /v1/acl/logout": "it ends only the caller's token",
};

const onNode = { Node: "n1", SkipNodeUpdate: true };

export function dataWrites({ session }: Ids): readonly Write[] {
  const instance = (Status: string): Write => [
    "PUT catalog/register",
    {
      ...onNode,
      Service: { Service: "a", Port: 80, Tags: ["v1"], Connect: { Native: true } },
      Check: { CheckID: "c1", ServiceID: "a", Status },
    },
  ];
  return [
    ["PUT kv/k/a", "1"],
    ["PUT txn", [{ KV: { Verb: "set", Key: "k/a", Value: "Mg==" } }, { KV: { Verb: "set", Key: "k/b" } }]],
    ["PUT kv-batch", { Verb: "set", Key: "k/b", Value: "Mw==" }],
    ["PUT kv-history/revert?key=k/a&version={version}"],
    [`PUT kv/k/a?acquire=${session}&queue=0s`, "3"],
    ["PUT mirror/a", { From: ["127.0.0.1:0"], Prefix: "copy/" }],
    ["PUT mirror/a/pause"],
    ["PUT mirror/a/resume"],
    ["PUT kv/k/q/?sequence", "item"],
    ...["claim/k/q/", "release/{item}", "claim/k/q/", "ack/{item}"].map((path): Write => [
      `PUT queue/${path}?session=${session}`,
    ]),
    ["PUT queue/settings/k/q/?max-attempts=1"],
    ["PUT kv/k/q/?sequence", "item"],
    ...["PUT queue/retry/k/q/?recurse", "DELETE queue/dead/k/q/?recurse"].flatMap((line): Write[] => [
      [`PUT queue/claim/k/q/?session=${session}`],
      [`PUT queue/release/{item}?session=${session}`],
      [line],
    ]),
    [`PUT barrier/k/gate?session=${session}&count=1`],
    ["PUT session/create", { Node: "n1", NodeChecks: [] }],
    instance("passing"),
    instance("warning"),
    ["PUT override/drain?service=a&force"],
    ["PUT override/weight?node=n1&service-id=a&weight=2"],
    ["PUT health/floor/a", { MinHealthyPercent: 50 }],
    [
      "PUT lease/register",
      { Node: "n1", Address: "192.0.2.1", TTL: "1h", Service: { Name: "a", ID: "leased" } },
    ],
    ["PUT lease/renew/n1/leased", { Status: "warning" }],
    ["PUT lease/update/n1/leased", { AddTags: ["new"] }],
    ["PUT agent/service/register", { Name: "a" }],
    ["PUT agent/service-update/a", { AddTags: ["new"] }],
    ["PUT agent/check/register", { Name: "a", ServiceID: "a", TTL: "1h" }],
    ...["pass", "warn", "fail"].map((verb): Write => [`PUT agent/check/${verb}/a`]),
    ["PUT agent/check/update/a", { Status: "passing" }],
    ["PUT agent/service/maintenance/a?enable=true"],
  ];
}

export function accessAndMeshWrites(ids: Ids, namespace: string): readonly Write[] {
  const Description = "changed";
  const rule = { AuthMethod: "a", BindType: "service", BindName: "a", Description };
  const intention = {
    SourceNS: namespace,
    SourceName: "c",
    DestinationNS: namespace,
    DestinationName: "d",
    Action: "deny",
  };
  return [
    ["PUT config", { Kind: "service-defaults", Name: "a", Protocol: "http" }],
    ["PUT connect/intentions/exact?source=a&destination=b", { Action: "allow" }],
    ["PUT internal/service-virtual-ip", { Service: "a", ManualVIPs: [`198.51.100.${namespace.length}`] }],
    ["POST connect/intentions", { ...intention, SourceName: "e" }],
    [`PUT connect/intentions/${ids.intention}`, intention],
    ...["token", "policy", "role"].map((kind): Write => [`PUT acl/${kind}`, { Name: "b" }]),
    [`PUT acl/token/${ids.token}/clone`, {}],
    [`PUT acl/token/${ids.token}`, { Description }],
    [`PUT acl/policy/${ids.policy}`, { Name: "a", Description }],
    [`PUT acl/role/${ids.role}`, { Name: "a", Description }],
    ["PUT acl/auth-method", { ...jwtMethod, Name: "b" }],
    ["PUT acl/auth-method/a", { ...jwtMethod, Description }],
    ["PUT acl/binding-rule", rule],
    [`PUT acl/binding-rule/${ids.rule}`, rule],
  ];
}

export function removals(ids: Ids): readonly Write[] {
  const deleted = [
    "kv/k/?recurse",
    "queue/settings/k/q/",
    "mirror/a",
    "override/drain?service=a",
    "override/weight?service=a",
    "health/floor/a",
    "config/service-defaults/a",
    "connect/intentions/exact?source=a&destination=b",
    `connect/intentions/${ids.intention}`,
    `acl/binding-rule/${ids.rule}`,
    "acl/auth-method/a",
    `acl/token/${ids.token}`,
    `acl/role/${ids.role}`,
    `acl/policy/${ids.policy}`,
  ];
  return [
    ["PUT kv-history/purge?key=k/a"],
    [`PUT session/destroy/${ids.session}`],
    ["PUT lease/revoke/n1/leased"],
    ["PUT catalog/deregister", { Node: "n1", ServiceID: "a" }],
    ["PUT agent/check/deregister/a"],
    ["PUT agent/service/deregister/a"],
    ...deleted.map((path): Write => [`DELETE ${path}`]),
  ];
}

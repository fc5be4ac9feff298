/** Compares the generated RBAC rules with a naive, ordered evaluation of the intentions. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import type { InboundIntention } from "../../proxy-state.ts";
import { messagesIn, memberOf, textOf } from "../escape-hatch.ts";
import type { Message } from "../proto.ts";
import type { ProtoJson } from "../resources.ts";
import { connectionRbac, requestRbac } from "./rbac.ts";
import { entry, intention } from "../testing/states.ts";

const trustDomain = "test.consul";
const peers = [
  PeeringTrustBundle.make({ PeerName: "east", TrustDomain: "east.consul" }),
  PeeringTrustBundle.make({ PeerName: "west", TrustDomain: "west.consul", ExportedPartition: "p" }),
];
const providers = [entry("jwt-provider", { Name: "okta", Issuer: "okta.example.com" })];

interface TestRequest {
  readonly source: string;
  /** Peer that the request comes from. */
  readonly peer: string;
  /** The request comes through a local mesh gateway, which sets the XFCC header. */
  readonly isBrought: boolean;
  readonly path: string;
  readonly method: string;
  /** Claim of a validated JWT; `undefined` without one. */
  readonly role: string | undefined;
}

// Model of Envoy's RBAC evaluation.

const patterns = new Map<string, RegExp>();

function patternOf(text: string): RegExp {
  const pattern = patterns.get(text) ?? new RegExp(`^(?:${text})$`, "u");
  patterns.set(text, pattern);
  return pattern;
}

function fitsText(match: ProtoJson | undefined, text: string): boolean {
  const pattern = textOf(memberOf(match, "safeRegex"), "regex");
  if (pattern !== "") return patternOf(pattern).test(text);
  const prefix = textOf(match, "prefix");
  return prefix === "" ? text === textOf(match, "exact") : text.startsWith(prefix);
}

const uriOf = ({ source, peer }: TestRequest): string => {
  const start = { east: "east.consul", west: "west.consul/ap/p" }[peer] ?? trustDomain;
  return `spiffe://${start}/ns/default/dc/dc2/svc/${source}`;
};

function certificateOf(request: TestRequest): string {
  return request.isBrought ? `spiffe://${trustDomain}/gateway/mesh/dc/dc1` : uriOf(request);
}

/** Builds an XFCC header whose certificate subject tries to spoof another service's URI. */
function headerOf(request: TestRequest): string {
  const trick = `URI=spiffe://${trustDomain}/ns/default/dc/dc1/svc/api`;
  const firstElement = `By=spiffe://${trustDomain}/x;Hash=0a;Cert="x%20";Subject="O=a,b;${trick}";URI=${uriOf(request)}`;
  return `${firstElement};DNS=web,By=x;Hash=1;${trick}`;
}

function fits(rule: Message, request: TestRequest): boolean {
  const [name = "", value] = Object.entries(rule)[0] ?? [];
  const all = (member: string): readonly Message[] => messagesIn(value, member);
  switch (name) {
    case "any":
      return true;
    case "andIds":
    case "andRules":
      return [...all("ids"), ...all("rules")].every((one) => fits(one, request));
    case "orIds":
    case "orRules":
      return [...all("ids"), ...all("rules")].some((one) => fits(one, request));
    case "notId":
    case "notRule":
      return !fits(value as Message, request);
    case "authenticated":
      return fitsText(memberOf(value, "principalName"), certificateOf(request));
    case "urlPath":
      return fitsText(memberOf(value, "path"), request.path);
    case "header":
      return fitsText(
        memberOf(value, "stringMatch"),
        textOf(value, "name") === ":method" ? request.method : headerOf(request),
      );
    case "metadata": {
      const key = textOf(all("path").at(-1), "key");
      const claimValue = { iss: "okta.example.com", role: request.role }[key];
      const wanted = memberOf(memberOf(value, "value"), "stringMatch");
      return (
        request.role !== undefined &&
        claimValue !== undefined &&
        wanted !== undefined &&
        fitsText(wanted, claimValue)
      );
    }
    default:
      throw new Error(`a rule that this test does not know: ${name}`);
  }
}

function passes(filter: Message, request: TestRequest): boolean {
  const rules = memberOf(memberOf(filter, "typedConfig"), "rules");
  const policies = Object.values((memberOf(rules, "policies") ?? {}) as Record<string, Message>);
  const isHit = policies.some((policy) =>
    ["principals", "permissions"].every((part) => messagesIn(policy, part).some((one) => fits(one, request))),
  );
  return isHit === (textOf(rules, "action") === "ALLOW");
}

// Model of intention semantics.

type Requirement = InboundIntention["JWT"];

function hasToken(requirement: Requirement, { role }: TestRequest): boolean {
  const wanted = requirement?.Providers ?? [];
  if (wanted.length === 0) return true;
  return (
    role !== undefined &&
    wanted.some(
      ({ Name, VerifyClaims }) =>
        Name === "okta" &&
        (VerifyClaims ?? []).every((claim) => claim.Path?.[0] === "role" && claim.Value === role),
    )
  );
}

function firstAbout(
  intentions: readonly InboundIntention[],
  request: TestRequest,
): InboundIntention | undefined {
  return intentions.find(
    ({ SourceName, SourcePeer }) =>
      SourcePeer === request.peer && (SourceName === request.source || SourceName === "*"),
  );
}

function isAllowed(
  intentions: readonly InboundIntention[],
  request: TestRequest,
  isAllowedByDefault: boolean,
): boolean {
  const first = firstAbout(intentions, request);
  if (first === undefined) return isAllowedByDefault;
  if (first.Action === "deny" || !hasToken(first.JWT, request)) return false;
  if (first.Action === "allow") return true;
  const permission = (first.Permissions ?? []).find(({ HTTP: http }) => {
    const methods = http?.Methods ?? [];
    return (
      request.path.startsWith(http?.PathPrefix ?? "") &&
      (methods.length === 0 || methods.includes(request.method))
    );
  });
  if (permission === undefined) return isAllowedByDefault;
  return permission.Action === "allow" && hasToken(permission.JWT, request);
}

const action = fc.constantFrom("allow", "deny");
const requirement = fc.constantFrom(
  null,
  null,
  { Providers: [{ Name: "okta" }] },
  { Providers: [{ Name: "gone" }, { Name: "okta", VerifyClaims: [{ Path: ["role"], Value: "admin" }] }] },
);
const permission = fc.record({
  Action: action,
  HTTP: fc.constantFrom(
    { PathPrefix: "/" },
    { PathPrefix: "/a" },
    { PathPrefix: "/a", Methods: ["GET"] },
    { Methods: ["PUT"] },
  ),
  JWT: requirement,
});
const someIntention = fc
  .tuple(
    fc.constantFrom("web", "web.v2", "api", "*"),
    fc.oneof(action, fc.array(permission, { minLength: 1, maxLength: 4 })),
    requirement,
    fc.constantFrom("", "", "east", "west", "gone"),
  )
  .map(([source, rule, JWT, SourcePeer]) => ({
    ...intention(source, rule, JWT === null ? {} : { JWT }),
    SourcePeer,
  }));
const origin = fc.constantFrom(
  { peer: "", isBrought: false },
  { peer: "east", isBrought: false },
  { peer: "east", isBrought: true },
  { peer: "west", isBrought: true },
);
const requests = ["web", "web-v2", "web.v2", "api", "other"].flatMap((source) =>
  ["/", "/a", "/a/b", "/b"].flatMap((path) =>
    ["GET", "PUT"].flatMap((method) =>
      [undefined, "admin", "guest"].map((role) => ({ source, path, method, role })),
    ),
  ),
);
const someIntentions = fc.array(someIntention, { maxLength: 4 });

test("a request is allowed if the first intention that matches its source allows it", async () => {
  await fc.assert(
    fc.property(someIntentions, fc.boolean(), origin, (intentions, isAllowedByDefault, from) => {
      const filter = requestRbac({ intentions, isAllowedByDefault, trustDomain, peers }, providers);
      const wrong = requests
        .map((request) => ({ ...request, ...from }))
        .filter((request) => passes(filter, request) !== isAllowed(intentions, request, isAllowedByDefault));
      expect(wrong).toEqual([]);
    }),
    { numRuns: 50 },
  );
});

test("a denial holds beside a wildcard that spells its peer differently", () => {
  const intentions = [
    { ...intention("web", "deny"), SourcePeer: "East" },
    { ...intention("*", "allow"), SourcePeer: "east" },
  ];
  const filter = connectionRbac({ intentions, isAllowedByDefault: false, trustDomain, peers });
  const request = { ...requests[0]!, peer: "east", isBrought: false };
  expect(["web", "api"].map((source) => passes(filter, { ...request, source }))).toEqual([false, true]);
});

test("a connection is allowed if the first intention that matches its source allows all requests", async () => {
  await fc.assert(
    fc.property(someIntentions, fc.boolean(), origin, (intentions, isAllowedByDefault, { peer }) => {
      const filter = connectionRbac({ intentions, isAllowedByDefault, trustDomain, peers });
      const wrong = requests
        .map((request) => ({ ...request, peer, isBrought: false }))
        .filter((request) => {
          const first = firstAbout(intentions, request);
          const isAllowing = first === undefined ? isAllowedByDefault : first.Action === "allow";
          return passes(filter, request) !== isAllowing;
        });
      expect(wrong).toEqual([]);
    }),
  );
});

/** Compares the generated RBAC rules with a naive, ordered evaluation of the intentions. */
import { expect, test } from "bun:test";
import fc from "fast-check";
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

function certificateOf(send: TestRequest): string {
  return send.isBrought ? `spiffe://${trustDomain}/gateway/mesh/dc/dc1` : uriOf(send);
}

/** Builds an XFCC header whose certificate subject tries to spoof another service's URI. */
function headerOf(send: TestRequest): string {
  const trick = `URI=spiffe://${trustDomain}/ns/default/dc/dc1/svc/api`;
  const local = `By=spiffe://${trustDomain}/x;Hash=0a;Cert="x%20";Subject="O=a,b;${trick}";URI=${uriOf(send)}`;
  return `${local};DNS=web,By=x;Hash=1;${trick}`;
}

function fits(rule: Message, send: TestRequest): boolean {
  const [name = "", value] = Object.entries(rule)[0] ?? [];
  const all = (member: string): readonly Message[] => messagesIn(value, member);
  switch (name) {
    case "any":
      return true;
    case "andIds":
    case "andRules":
      return [...all("ids"), ...all("rules")].every((one) => fits(one, send));
    case "orIds":
    case "orRules":
      return [...all("ids"), ...all("rules")].some((one) => fits(one, send));
    case "notId":
    case "notRule":
      return !fits(value as Message, send);
    case "authenticated":
      return fitsText(memberOf(value, "principalName"), certificateOf(send));
    case "urlPath":
      return fitsText(memberOf(value, "path"), send.path);
    case "header":
      return fitsText(
        memberOf(value, "stringMatch"),
        textOf(value, "name") === ":method" ? send.method : headerOf(send),
      );
    case "metadata": {
      const key = textOf(all("path").at(-1), "key");
      const output = { iss: "okta.example.com", role: send.role }[key];
      const wanted = memberOf(memberOf(value, "value"), "stringMatch");
      return (
        send.role !== undefined && output !== undefined && wanted !== undefined && fitsText(wanted, output)
      );
    }
    default:
      throw new Error(`a rule that this test does not know: ${name}`);
  }
}

function passes(filter: Message, send: TestRequest): boolean {
  const rules = memberOf(memberOf(filter, "typedConfig"), "rules");
  const policies = Object.values((memberOf(rules, "policies") ?? {}) as Record<string, Message>);
  const isHit = policies.some((policy) =>
    ["principals", "permissions"].every((part) => messagesIn(policy, part).some((one) => fits(one, send))),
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
  send: TestRequest,
): InboundIntention | undefined {
  return intentions.find(
    ({ SourceName, SourcePeer }) =>
      SourcePeer === send.peer && (SourceName === send.source || SourceName === "*"),
  );
}

function isAllowed(
  intentions: readonly InboundIntention[],
  send: TestRequest,
  isAllowedByDefault: boolean,
): boolean {
  const first = firstAbout(intentions, send);
  if (first === undefined) return isAllowedByDefault;
  if (first.Action === "deny" || !hasToken(first.JWT, send)) return false;
  if (first.Action === "allow") return true;
  const permission = (first.Permissions ?? []).find(({ HTTP: http }) => {
    const methods = http?.Methods ?? [];
    return (
      send.path.startsWith(http?.PathPrefix ?? "") && (methods.length === 0 || methods.includes(send.method))
    );
  });
  if (permission === undefined) return isAllowedByDefault;
  return permission.Action === "allow" && hasToken(permission.JWT, send);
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

test("a request is allowed if the first intention that matches its source allows it", () => {
  fc.assert(
    fc.property(someIntentions, fc.boolean(), origin, (intentions, isAllowedByDefault, from) => {
      const filter = requestRbac({ intentions, isAllowedByDefault, trustDomain, peers }, providers);
      const wrong = requests
        .map((send) => ({ ...send, ...from }))
        .filter((send) => passes(filter, send) !== isAllowed(intentions, send, isAllowedByDefault));
      expect(wrong).toEqual([]);
    }),
    { numRuns: 50 },
  );
});

test("a connection is allowed if the first intention that matches its source allows all requests", () => {
  fc.assert(
    fc.property(someIntentions, fc.boolean(), origin, (intentions, isAllowedByDefault, { peer }) => {
      const filter = connectionRbac({ intentions, isAllowedByDefault, trustDomain, peers });
      const wrong = requests
        .map((send) => ({ ...send, peer, isBrought: false }))
        .filter((send) => {
          const first = firstAbout(intentions, send);
          const isAllowing = first === undefined ? isAllowedByDefault : first.Action === "allow";
          return passes(filter, send) !== isAllowing;
        });
      expect(wrong).toEqual([]);
    }),
  );
});

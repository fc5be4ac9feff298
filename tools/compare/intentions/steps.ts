/** Intention operations, as HTTP requests and CLI commands. */

/** `{ID}` is replaced by the ID of the first intention created by POST, `{trust}` by the trust domain. */
export type Step = readonly [method: string, path: string, body?: unknown] | readonly ["cli", ...string[]];

const exact = (source: string, destination: string): string =>
  `/v1/connect/intentions/exact?source=${source}&destination=${destination}`;
const authorize = (source: string, Target: string): Step => [
  "POST",
  "/v1/agent/connect/authorize",
  { Target, ClientCertURI: `spiffe://{trust}/ns/default/dc/dc1/svc/${source}`, ClientCertSerial: "1" },
];
const keys = Buffer.from('{"keys":[]}').toString("base64");

export const steps: readonly Step[] = [
  ["PUT", "/v1/config", { Kind: "service-defaults", Name: "api", Protocol: "http" }],
  ["PUT", exact("web", "db"), { Action: "allow", Description: "größer", Meta: { owner: "a" } }],
  ["PUT", exact("*", "db"), { Action: "deny" }],
  ["PUT", exact("*", "*"), { Action: "deny" }],
  ["PUT", exact("web", "*"), { Action: "allow" }],
  ["PUT", exact("Web", "db"), { Action: "deny" }],
  ["PUT", exact("web", "DB"), { Action: "deny" }],
  ["PUT", exact("web", "db"), {}],
  ["PUT", exact("web", "db"), { Action: "maybe" }],
  ["PUT", exact("w*", "db"), { Action: "allow" }],
  ["PUT", exact("web", "db"), { Action: "allow", Permissions: [] }],
  ["PUT", exact("web", "db"), { Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/" } }] }],
  [
    "PUT",
    exact("web", "api"),
    {
      Permissions: [
        { Action: "deny", HTTP: { PathPrefix: "/admin", Methods: ["GET", "POST"] } },
        {
          Action: "allow",
          HTTP: {
            Header: [
              { Name: "x-a", Exact: "1", Invert: true },
              { Name: "b", Present: true },
            ],
          },
        },
      ],
    },
  ],
  ["PUT", exact("web", "api"), { Permissions: [{ Action: "allow", HTTP: { PathPrefix: "a" } }] }],
  [
    "PUT",
    exact("web", "api"),
    { Permissions: [{ Action: "allow", HTTP: { PathExact: "/a", PathRegex: "b" } }] },
  ],
  [
    "PUT",
    "/v1/config",
    {
      Kind: "service-intentions",
      Name: "api",
      JWT: { Providers: [{ Name: "okta" }] },
      Sources: [{ Name: "a", Action: "allow" }],
    },
  ],
  [
    "PUT",
    "/v1/config",
    { Kind: "jwt-provider", Name: "okta", Issuer: "me", JSONWebKeySet: { Local: { JWKS: keys } } },
  ],
  [
    "PUT",
    "/v1/config",
    {
      Kind: "service-intentions",
      Name: "api",
      Meta: { a: "b" },
      JWT: { Providers: [{ Name: "okta", VerifyClaims: [{ Path: ["team", "x"], Value: "web" }] }] },
      Sources: [
        { Name: "*", Action: "deny", Description: "all" },
        { Name: "a", Action: "allow" },
        {
          Name: "b",
          Permissions: [
            { Action: "allow", HTTP: { PathExact: "/b" }, JWT: { Providers: [{ Name: "okta" }] } },
          ],
        },
      ],
    },
  ],
  ["DELETE", "/v1/config/jwt-provider/okta"],
  ["PUT", "/v1/config", { Kind: "service-defaults", Name: "api", Protocol: "tcp" }],
  [
    "POST",
    "/v1/connect/intentions",
    { SourceName: "old", DestinationName: "older", Action: "allow", Meta: { k: "v" } },
  ],
  ["GET", "/v1/connect/intentions/{ID}"],
  ["PUT", "/v1/connect/intentions/{ID}", { SourceName: "old", DestinationName: "older", Action: "deny" }],
  ["PUT", "/v1/connect/intentions/{ID}", { SourceName: "new", DestinationName: "older", Action: "deny" }],
  ["PUT", "/v1/connect/intentions/{ID}", { SourceName: "old", DestinationName: "newer", Action: "deny" }],
  ["POST", "/v1/connect/intentions", { SourceName: "old", DestinationName: "older", Action: "allow" }],
  ["POST", "/v1/connect/intentions", { SourceName: "x", DestinationName: "db", Action: "allow" }],
  ["POST", "/v1/connect/intentions", { SourceName: "x", DestinationName: "", Action: "allow" }],
  ["cli", "intention", "get", "{ID}"],
  ["PUT", exact("more", "older"), { Action: "allow" }],
  ["GET", "/v1/connect/intentions"],
  ["GET", "/v1/connect/intentions?filter=Action%20==%20deny"],
  ["GET", "/v1/connect/intentions/match?by=source&name=web&name=zz"],
  ["GET", "/v1/connect/intentions/match?by=destination&name=db&name=api"],
  ["GET", "/v1/connect/intentions/check?source=web&destination=db"],
  ["GET", "/v1/connect/intentions/check?source=api&destination=db"],
  ["GET", "/v1/connect/intentions/check?source=b&destination=api"],
  ["GET", "/v1/connect/intentions/check?source=a&destination=api"],
  ["GET", exact("web", "db")],
  ["GET", exact("web", "none")],
  authorize("web", "db"),
  authorize("api", "db"),
  authorize("b", "api"),
  authorize("zz", "zz"),
  ["cli", "intention", "list"],
  ["cli", "intention", "create", "-deny", "cli", "shell"],
  ["cli", "intention", "create", "-allow", "cli", "shell"],
  ["cli", "intention", "create", "-allow", "-replace", "-meta", "a=b", "cli", "shell"],
  ["cli", "intention", "create", "cli", "db"],
  ["cli", "intention", "get", "cli", "shell"],
  ["cli", "intention", "get", "no", "shell"],
  ["cli", "intention", "check", "cli", "shell"],
  ["cli", "intention", "check", "x", "db"],
  ["cli", "intention", "match", "db"],
  ["cli", "intention", "match", "-source", "web"],
  ["cli", "intention", "delete", "cli", "shell"],
  ["cli", "intention", "delete", "cli", "shell"],
  ["cli", "intention", "delete", "{ID}"],
  ["cli", "config", "read", "-kind", "service-intentions", "-name", "api"],
  ["cli", "config", "list", "-kind", "service-intentions"],
];

/** Deletes everything, so that the steps can be repeated. */
export const cleaning: readonly Step[] = [
  ["DELETE", exact("web", "db")],
  ["DELETE", exact("none", "db")],
  ["DELETE", "/v1/config/service-intentions/api"],
  ["GET", "/v1/connect/intentions"],
  ...["db", "DB", "*", "older", "shell", "newer"].map((name): Step => [
    "DELETE",
    `/v1/config/service-intentions/${name}`,
  ]),
  ["DELETE", "/v1/config/jwt-provider/okta"],
  ["DELETE", "/v1/config/service-defaults/api"],
  ["GET", "/v1/connect/intentions"],
];

import type { Page } from "playwright-core";
import { button, whenChanged, whenGone, whenTaken, type RowContext, type UiRow } from "../../row.ts";

const entryOf = (Name: string) => ({
  Kind: "service-defaults",
  Name,
  Protocol: "http",
  Mode: "direct",
  MutualTLSMode: "strict",
  MeshGateway: { Mode: "local" },
  TransparentProxy: { OutboundListenerPort: 15_002, DialedDirectly: true },
  Expose: {
    Checks: true,
    Paths: [{ ListenerPort: 21_500, Path: "/metrics", LocalPathPort: 9102, Protocol: "http" }],
  },
  UpstreamConfig: {
    Defaults: {
      ConnectTimeoutMs: 900,
      Limits: { MaxConnections: 0 },
      PassiveHealthCheck: { Interval: "5s", MaxFailures: 3 },
    },
  },
  MaxInboundConnections: 111,
  LocalConnectTimeoutMs: 700,
  LocalRequestTimeoutMs: 800,
  BalanceInboundConnections: "exact_balance",
  Meta: { owner: "shop", empty: "" },
});

const field = (page: Page) => page.getByLabel("Entry (JSON or HCL)");
const seed = ({ name, callInNamespaces }: RowContext) => callInNamespaces("PUT /v1/config", entryOf(name));
const change = ({ name, call }: RowContext) => call("PUT /v1/config", { ...entryOf(name), Protocol: "grpc" });
const remove = ({ name, call }: RowContext) => call(`DELETE /v1/config/service-defaults/${name}`);

export const rows: readonly UiRow[] = [
  {
    writer: "configEntry.create",
    title: "from HCL",
    seed: ({ name, federation }) =>
      federation.call({ datacenter: "dc1", namespace: "default" }, "PUT /v1/config", entryOf(name)),
    path: () => "config/create",
    prepare: (page, { name }) =>
      field(page).fill(`kind = "service-defaults"\nname = "${name}"\nprotocol = "http"`),
    button: "Create",
    changes: ({ name }) => ({
      [`dc1 service-defaults team/${name}`]: {
        created: { Kind: "service-defaults", Name: name, Protocol: "http" },
      },
    }),
    races: [whenTaken(change)],
    draft: field,
  },
  {
    writer: "configEntry.update",
    title: "one number",
    seed,
    path: ({ name }) => `config/service-defaults/${name}?edit=1`,
    prepare: async (page) => field(page).fill((await field(page).inputValue()).replace(": 111", ": 222")),
    button: "Save",
    changes: ({ name }) => ({ [`dc1 service-defaults team/${name}`]: { MaxInboundConnections: 222 } }),
    races: [{ title: "shows a concurrent change", act: change, message: "Not saved" }, whenGone(remove)],
    draft: field,
  },
  {
    writer: "configEntry.delete",
    title: "from its page",
    seed,
    path: ({ name }) => `config/service-defaults/${name}`,
    prepare: (page) => button(page, "Delete…").click(),
    scopeLabel: "All datacenters / team",
    changes: ({ name }) => ({ [`dc1 service-defaults team/${name}`]: "deleted" }),
    races: [whenChanged(change), whenGone(remove)],
  },
];

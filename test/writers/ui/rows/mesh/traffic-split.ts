import type { Page } from "playwright-core";
import { button, dialog, whenChanged, whenGone, whenTaken, type RowContext, type UiRow } from "../../row.ts";

const splitterOf = (Name: string, weight: number) => ({
  Kind: "service-splitter",
  Name,
  Splits: [
    { Weight: 100 - weight, ServiceSubset: "old", RequestHeaders: { Set: { "x-a": "1" } } },
    { Weight: weight, Service: Name, ServiceSubset: "new", ResponseHeaders: { Remove: ["x-b"] } },
  ],
  Meta: { "external-source": "kubernetes" },
});

async function seedSubsets({ name: Name, callInNamespaces }: RowContext): Promise<void> {
  await callInNamespaces("PUT /v1/config", { Kind: "service-defaults", Name, Protocol: "http" });
  await callInNamespaces("PUT /v1/config", {
    Kind: "service-resolver",
    Name,
    DefaultSubset: "old",
    Subsets: { old: {}, new: {} },
  });
}

const slider = (page: Page) => page.getByLabel("Share of new");
const change = ({ name, call }: RowContext) => call("PUT /v1/config", splitterOf(name, 50));

async function prepare(page: Page): Promise<void> {
  await slider(page).fill("25");
  await button(page, "Apply…").click();
}

const shared = {
  writer: "trafficSplit",
  path: ({ name }: RowContext) => `services/${name}/routing`,
  scopeLabel: "All datacenters / team",
};

export const rows: readonly UiRow[] = [
  {
    ...shared,
    title: "of a splitter",
    seed: async (context) => {
      await seedSubsets(context);
      await context.callInNamespaces("PUT /v1/config", splitterOf(context.name, 10));
    },
    prepare: async (page) => {
      await prepare(page);
      await dialog(page).getByText("Kubernetes manages this").waitFor();
    },
    changes: ({ name }) => ({
      [`dc1 service-splitter team/${name}`]: { "Splits.0.Weight": 75, "Splits.1.Weight": 25 },
    }),
    races: [
      whenChanged(change),
      whenGone(({ name, call }) => call(`DELETE /v1/config/service-splitter/${name}`)),
    ],
  },
  {
    ...shared,
    title: "between a resolver's subsets",
    seed: seedSubsets,
    prepare,
    changes: ({ name }) => ({
      [`dc1 service-splitter team/${name}`]: {
        created: {
          Kind: "service-splitter",
          Name: name,
          "Splits.0.ServiceSubset": "old",
          "Splits.0.Weight": 75,
          "Splits.1.ServiceSubset": "new",
          "Splits.1.Weight": 25,
        },
      },
    }),
    races: [whenTaken(change)],
    draft: slider,
  },
];

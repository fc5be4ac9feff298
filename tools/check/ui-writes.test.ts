import { expect, test } from "bun:test";
import { uiWriteProblems } from "./ui-writes.ts";

const otherFiles = {
  "src/client/all.ts": 'export * from "./kv.ts";',
  "src/ui/writers/list.ts": 'export { put } from "../../client/kv.ts";',
  "src/client/kv.ts": `
    const route = () => apiRoute("PUT /v1/kv/{key}");
    export function put(client) { return client.send(route()); }
    export function create(client, kind) { return client.send({ ...kind.create, json: {} }); }
    export function get(client) { return call(client, "GET /v1/kv/{key}"); }`,
  "src/ui/writers/keys.ts": `
    import { put } from "../../client/kv.ts";
    export const keySave: Writer<string> = { write: (agent) => put(agent) };
    export const saveNow = (agent) => put(agent);`,
};

function problemsOf(page: string): readonly string[] {
  return uiWriteProblems(new Map(Object.entries({ ...otherFiles, "src/ui/pages/page.tsx": page })));
}

test.each([
  'import { put as store } from "../../client/kv.ts"; export const Page = () => <a onClick={() => store(agent)} />;',
  'import { create } from "../../client/kv.ts"; create(agent, kind);',
  'import * as kv from "../../client/kv.ts"; kv.put(agent);',
  'export { put } from "../../client/kv.ts";',
  'const load = () => import("../../client/kv.ts");',
  'import { saveNow } from "../writers/keys.ts"; saveNow(agent);',
  'import { keySave } from "../writers/keys.ts"; keySave.write(agent as WriteAgent);',
  'send(agent, "DELETE /v1/kv/{key}", { key });',
  "send(agent, `PUT /v1/acl/${kind}`, {});",
  'fetch(url, { method: "post" });',
  'import { put } from "../../client/all.ts"; put(agent);',
  'import { put } from "../writers/list.ts"; put(agent);',
  "navigator.sendBeacon(url);",
])("refuses %s", (page) => {
  expect(problemsOf(page)).toEqual([expect.stringContaining("src/ui/pages/page.tsx:1: writes by itself")]);
});

test.each([
  'import { get } from "../../client/kv.ts"; get(agent);',
  'import { keySave } from "../writers/keys.ts"; run((perform) => perform(keySave, key));',
  'curlCommand(target, apiHref("PUT /v1/kv/{key}", { key }), { method: "PUT" });',
])("accepts %s", (page) => {
  expect(problemsOf(page)).toEqual([]);
});

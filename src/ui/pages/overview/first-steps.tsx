/** Commands for a newcomer. They need only `curl` and `dig`, and address the agent that serves the page. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { thisAgent } from "../../data/sources/agent.ts";
import { curlCommand, digCommand, dnsNameOf } from "../../model/commands.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useDns, useTarget } from "../../parts/hooks/use-target.ts";
import { messages } from "../../text/language.ts";
import { apiHref } from "../../../client/http/route.ts";

const text = messages({
  en: {
    title: "First steps",
    intro: "Paste these commands into a terminal. The UI shows the result at once.",
    token: "Set CONSUL_HTTP_TOKEN to your token first.",
    hide: "Hide",
    register: "Register a service",
    write: "Write a key",
    query: "Query DNS",
    registerWhy: "The service appears under",
    writeWhy: "The key appears under",
    queryWhy: "The answer has the address and port of the service.",
    services: "Services",
    keys: "Key/Value",
  },
  zh: {
    title: "快速上手",
    intro: "把这些命令粘贴到终端，界面会立即显示结果。",
    token: "请先把 CONSUL_HTTP_TOKEN 设为您的令牌。",
    hide: "隐藏",
    register: "注册服务",
    write: "写入一个键",
    query: "查询 DNS",
    registerWhy: "该服务会出现在",
    writeWhy: "该键会出现在",
    queryWhy: "应答包含该服务的地址和端口。",
    services: "服务",
    keys: "键值",
  },
});

const hiddenKey = "proconsul-first-steps-hidden";

export function FirstSteps(): JSX.Element | null {
  const words = useText(text);
  const { router } = useUi();
  const target = useTarget();
  const dns = useDns();
  const agent = useLive(thisAgent);
  const [isHidden, setHidden] = useState(localStorage.getItem(hiddenKey) !== null);

  const dnsPort = agent.value.value?.DebugConfig.DNSPort;
  // Waits for the DNS port, and assumes the default only if the token may not read it.
  const hasDns = dnsPort === undefined ? agent.freshness.value.problem !== undefined : dnsPort > 0;
  // An agent registers services only in its own datacenter.
  if (isHidden || target.datacenter !== "") return null;

  const put = (path: string, json: unknown): string => curlCommand(target, path, { method: "PUT", json });
  const hide = (): void => {
    localStorage.setItem(hiddenKey, "1");
    setHidden(true);
  };

  return (
    <section class="card first-steps" aria-labelledby="first-steps">
      <h2 id="first-steps">{words.title}</h2>
      <button type="button" class="quiet-button" onClick={hide}>
        {words.hide}
      </button>
      <p class="quiet">
        {words.intro} {target.hasTokens ? words.token : ""}
      </p>
      <ol>
        <li>
          <h3>{words.register}</h3>
          <p class="quiet">
            {words.registerWhy} <a href={router.href({ page: "services" })}>{words.services}</a>
          </p>
          <CommandLine
            command={put(apiHref("PUT /v1/agent/service/register"), { Name: "hello", Port: 8080 })}
          />
        </li>
        <li>
          <h3>{words.write}</h3>
          <p class="quiet">
            {words.writeWhy} <a href={router.href({ page: "folder", prefix: "" })}>{words.keys}</a>
          </p>
          <CommandLine
            command={put(apiHref("PUT /v1/kv/{key}", { key: "hello/config" }), { color: "blue" })}
          />
        </li>
        {hasDns ? (
          <li>
            <h3>{words.query}</h3>
            <p class="quiet">{words.queryWhy}</p>
            <CommandLine command={digCommand(dns, dnsNameOf("hello", { ...dns, ...target }) ?? "")} />
          </li>
        ) : null}
      </ol>
    </section>
  );
}

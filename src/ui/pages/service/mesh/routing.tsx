/** Diagram of a service's discovery chain. */
import type { JSX } from "preact";
import type { Chain, ChainTarget } from "../../../../client/mesh/rows.ts";
import { chainOf } from "../../../data/sources/service-mesh.ts";
import { stepsOf, type RouteChanges, type Step, type StepEdge } from "../../../../client/mesh/routing.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { useMeshStyle } from "../../../parts/mesh-style.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages } from "../../../text/language.ts";
import { serviceHref } from "../../../parts/service-href.ts";
import { lazy } from "../../../parts/lazy.ts";

const Canary = lazy(async () => (await import("./canary.tsx")).Canary);

const text = messages({
  en: {
    router: "Router",
    splitter: "Splitter",
    resolver: "Resolver",
    straight: "No routing config entries. Requests go directly to this service's instances.",
    others: "default route",
    all: "all requests",
    rewrite: (path: string) => `rewrite prefix to ${path}`,
    timeout: (span: string) => `timeout ${span}`,
    retries: (count: string) => `up to ${count} retries`,
    failover: "Failover",
    onlyPassing: "passing instances only",
    outside: "external service",
    routedElsewhere: "Requests are routed to other services",
    way: (service: string) => `Discovery chain of ${service}`,
  },
  zh: {
    router: "路由器",
    splitter: "分流器",
    resolver: "解析器",
    straight: "没有路由配置条目，请求直接发往此服务的实例。",
    others: "默认路由",
    all: "全部请求",
    rewrite: (path: string) => `前缀重写为 ${path}`,
    timeout: (span: string) => `超时 ${span}`,
    retries: (count: string) => `最多重试 ${count} 次`,
    failover: "故障转移",
    onlyPassing: "仅所有检查都通过的实例",
    outside: "外部服务",
    routedElsewhere: "请求被路由到其他服务",
    way: (service: string) => `${service} 的发现链`,
  },
});

export function Routing({ service }: { readonly service: string }): JSX.Element {
  const words = useText(text);
  const live = useLive(chainOf(service));
  return (
    <Loaded live={live}>
      {(chain) => (
        <>
          {chain.Default ? <p class="advice">{words.straight}</p> : null}
          <Canaries chain={chain} />
          <StepEdge chain={chain} />
        </>
      )}
    </Loaded>
  );
}

/** Shows the chain of a service without instances, unless it is the default chain. */
export function RedirectChain({ service }: { readonly service: string }): JSX.Element | null {
  const words = useText(text);
  const chain = useLive(chainOf(service)).value.value;
  if (chain === undefined || chain.Default) return null;
  return (
    <>
      <h2 class="section-title">{words.routedElsewhere}</h2>
      <Canaries chain={chain} />
      <StepEdge chain={chain} />
    </>
  );
}

/** Offers sliders for the service itself and for each splitter that its routes lead to. */
function Canaries({ chain }: { readonly chain: Chain }): JSX.Element | null {
  const first = stepsOf(chain);
  if (first === undefined || chain.Default) return null;
  const routed = first.ways.flatMap(({ to }) => (to?.kind === "splitter" ? to.service : []));
  return (
    <>
      {[...new Set([chain.ServiceName, ...routed])].map((service) => (
        <Canary key={service} service={service} isSplittable={chain.Protocol !== "tcp"} />
      ))}
    </>
  );
}

function StepEdge({ chain }: { readonly chain: Chain }): JSX.Element | null {
  useMeshStyle();
  const words = useText(text);
  const first = stepsOf(chain);
  return first === undefined ? null : (
    <section class="chain" aria-label={words.way(chain.ServiceName)} tabIndex={0}>
      <StepBox step={first} />
    </section>
  );
}

const kindOfEntry = {
  router: "service-router",
  splitter: "service-splitter",
  resolver: "service-resolver",
} as const;

function StepBox({ step }: { readonly step: Step }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { kind, ways, targets } = step;
  const name = kind === "resolver" ? (targets[0]?.Service ?? "") : step.service;

  return (
    <div class="chain-step">
      <div class={`chain-box chain-${kind}`}>
        <a class="quiet" href={router.href({ page: "configEntry", kind: kindOfEntry[kind], name })}>
          {words[kind]}
        </a>
        {kind === "resolver" ? <ResolverTargets targets={targets} /> : <strong>{name}</strong>}
      </div>
      {ways.length === 0 ? null : (
        <ul class="chain-branches">
          {ways.map((way, at) => (
            <li key={at}>
              <BranchLabel way={way} isOnly={ways.length === 1} />
              {way.to === undefined ? null : <StepBox step={way.to} />}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function BranchLabel({ way, isOnly }: { readonly way: StepEdge; readonly isOnly: boolean }): JSX.Element {
  const words = useText(text);
  const { requests, weight, changes } = way;
  const caption = weight === undefined ? requests || (isOnly ? words.all : words.others) : `${weight} %`;
  return (
    <div class="chain-label">
      {requests === "" ? <strong>{caption}</strong> : <code>{caption}</code>}
      {weight === undefined ? null : (
        <span class="chain-share" aria-hidden="true">
          <svg viewBox="0 0 100 4" preserveAspectRatio="none">
            <rect width={weight} height="4" />
          </svg>
        </span>
      )}
      <Changes changes={changes} />
    </div>
  );
}

function Changes({
  changes: { rewrite, timeout, retryCount },
}: {
  readonly changes: RouteChanges;
}): JSX.Element | null {
  const words = useText(text);
  const caption = [
    rewrite === "" ? "" : words.rewrite(rewrite),
    timeout === "" ? "" : words.timeout(timeout),
    retryCount === 0 ? "" : words.retries(String(retryCount)),
  ].filter((part) => part !== "");
  return caption.length === 0 ? null : <span class="quiet">{caption.join(" · ")}</span>;
}

/** Shows the primary target, then the failover targets. */
function ResolverTargets({ targets }: { readonly targets: readonly ChainTarget[] }): JSX.Element {
  const words = useText(text);
  const [first, ...others] = targets;
  if (first === undefined) return <></>;

  const { Subset, External } = first;
  const details = [Subset.Filter, Subset.OnlyPassing ? words.onlyPassing : "", External ? words.outside : ""];
  return (
    <div class="chain-targets">
      <Target target={first} />
      {details.map((note) =>
        note === "" ? null : (
          <div key={note} class="quiet">
            {note}
          </div>
        ),
      )}
      {others.length === 0 ? null : (
        <>
          <p class="quiet chain-else">{words.failover}</p>
          <ol>
            {others.map((target, at) => (
              <li key={at}>
                <Target target={target} />
              </li>
            ))}
          </ol>
        </>
      )}
    </div>
  );
}

function Target({
  target: { Service, ServiceSubset, Datacenter, Peer },
}: {
  readonly target: ChainTarget;
}): JSX.Element {
  const { router } = useUi();
  const isHere = Datacenter === "" || Datacenter === router.address.value.datacenter;
  const tags = [ServiceSubset, isHere ? "" : Datacenter, Peer].filter((tag) => tag !== "");
  return (
    <>
      <a href={serviceHref(router, Service, { datacenter: Datacenter })}>
        <strong>{Service}</strong>
      </a>
      {tags.map((tag) => (
        <span key={tag} class="tag">
          {tag}
        </span>
      ))}
    </>
  );
}

/** Explains what ACLs deny or hide: the rule that a token lacks, and a request to send to an administrator. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { authorize } from "../../client/acl/acl.ts";
import { explainAcl, type AclExplanation, type AclExplainQuery } from "../../client/acl/explain.ts";
import type { Need } from "../data/live.ts";
import { hidingResources } from "../model/absence.ts";
import { messages } from "../text/language.ts";
import { CommandLine } from "./command-line.tsx";
import { CopyButton } from "./copy.tsx";
import { useText, useUi } from "./ui.ts";

export const text = messages({
  en: {
    hiddenObject: "Not found, or hidden from this token.",
    hiddenRows: "Nothing here is visible to this token.",
    beyondNamespace: "Only a policy of the default namespace may have this rule. Ask the cluster's operator:",
    rule: "To allow this, add this rule to one of the token's policies:",
    deniedBy: (rule: string, policy: string) => `Denied by policy ${policy}: ${rule}`,
    anonymous: "You are not logged in. Log in with a token that has this rule:",
    copyRequest: "Copy access request",
    requestToken: (requested: string, rule: string) =>
      `Please issue me a token with the permission ${requested}. This policy rule grants it:\n\n${rule}\n`,
    request: (accessor: string, requested: string, rule: string) =>
      `Please grant the token ${accessor} the permission ${requested}. This policy rule grants it:\n\n${rule}\n`,
  },
  zh: {
    hiddenObject: "未找到，或对此令牌隐藏。",
    hiddenRows: "这里没有此令牌可见的内容。",
    beyondNamespace: "只有 default 命名空间的策略才能包含此规则。请联系集群管理员：",
    rule: "在该令牌的某个策略中加入以下规则即可允许：",
    deniedBy: (rule: string, policy: string) => `被策略 ${policy} 拒绝：${rule}`,
    anonymous: "您尚未登录。请在页面顶部用具有以下规则的令牌登录：",
    copyRequest: "复制权限申请",
    requestToken: (requested: string, rule: string) =>
      `请给我一个具有权限 ${requested} 的令牌。在其某个策略中加入以下规则即可：\n\n${rule}\n`,
    request: (accessor: string, requested: string, rule: string) =>
      `请授予令牌 ${accessor} 权限 ${requested}。在其某个策略中加入以下规则即可：\n\n${rule}\n`,
  },
});

/** Shows the rules that all of `requests` lack, as one block. */
export function MissingRuleAdvice({
  requests,
}: {
  readonly requests: readonly AclExplainQuery[];
}): JSX.Element | null {
  const words = useText(text);
  const { live, access } = useUi();
  const [found, setFound] = useState<readonly AclExplanation[]>([]);
  useEffect(() => {
    // Consul agents lack this endpoint, so errors are ignored.
    Promise.all(requests.map((request) => explainAcl(live.agent, request))).then(setFound, () => undefined);
  }, [JSON.stringify(requests)]);

  const verdicts = found.flatMap(
    ({ Rights }) => Rights.find(({ MissingRules }) => MissingRules !== "") ?? [],
  );
  if (found[0] === undefined || verdicts.length === 0) return null;

  const isAnonymous = access.token.value === "";
  const requested = verdicts
    .map(({ Right, Name }) => (Name === "" ? Right : `${Right} ${JSON.stringify(Name)}`))
    .join(", ");
  const rules = verdicts.map(({ MissingRules }) => MissingRules).join("\n");
  const isBeyond = verdicts.some(({ BeyondNamespace }) => BeyondNamespace);
  return (
    <div class="missing-rule">
      {verdicts
        .flatMap(({ InTheWay }) => InTheWay)
        .map(({ Rule, PolicyName }) => (
          <p key={Rule}>{words.deniedBy(Rule, PolicyName)}</p>
        ))}
      <p>{isAnonymous ? words.anonymous : isBeyond ? words.beyondNamespace : words.rule}</p>
      <CommandLine command={rules} />
      <CopyButton
        value={
          isAnonymous
            ? words.requestToken(requested, rules)
            : words.request(found[0].AccessorID, requested, rules)
        }
        label={words.copyRequest}
      />
    </div>
  );
}

/** Shows the rules that a source lacks. One without a name needs the whole resource. */
export function NeededRules({ needs }: { readonly needs: readonly Need[] }): JSX.Element {
  const requests = needs.map(({ Resource, Segment = "", Namespace }): AclExplainQuery => ({
    kind: "right",
    right: `${Resource}:read`,
    name: Segment,
    isPrefix: Segment === "" || Resource === "key",
    targetNamespace: Namespace,
    accessor: undefined,
  }));
  return <MissingRuleAdvice requests={requests} />;
}

export interface HiddenProps {
  readonly needs: readonly Need[];
  readonly isObject: boolean;
  readonly isFiltered: boolean;
  readonly requires: (resources: readonly string[]) => string;
  readonly children: ComponentChildren;
}

/** The part of `Absent` that only clusters with ACLs load. It checks the permissions once. */
export function AbsentOrHidden({
  needs,
  isObject,
  isFiltered,
  requires,
  children,
}: HiddenProps): JSX.Element {
  const words = useText(text);
  const { live } = useUi();
  const [check, setCheck] = useState<{ readonly granted?: readonly boolean[] }>();
  useEffect(() => {
    authorize(
      live.agent,
      needs.map((need) => ({ ...need, Access: "read" })),
    ).then(
      (granted) => setCheck({ granted }),
      () => setCheck({}),
    );
  }, []);
  if (check === undefined) return <p aria-busy="true" />;

  const { granted } = check;
  const isExact = isObject && needs.every(({ Segment }) => Segment);
  const hiding = hidingResources({
    isExact,
    isFiltered,
    needed: needs.map(({ Resource }) => Resource),
    granted,
  });
  if (hiding === undefined) return <>{children}</>;

  const lacking = needs.filter((_, at) => granted?.[at] === false);
  return (
    <div data-state="hidden">
      <p class="panel-title">{isObject ? words.hiddenObject : words.hiddenRows}</p>
      {hiding.length === 0 ? null : <p>{requires(hiding)}</p>}
      {needs.some(({ Segment }) => Segment) ? <NeededRules needs={lacking} /> : null}
    </div>
  );
}

/** Shows the ACL rule that a token lacks, and an access request to send to an administrator. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { explainAcl, type AclExplanation, type AclExplainQuery } from "../../client/acl/explain.ts";
import { messages } from "../text/language.ts";
import { CommandLine } from "./command-line.tsx";
import { CopyButton } from "./copy.tsx";
import { useText, useUi } from "./ui.ts";

export const text = messages({
  en: {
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

export function MissingRuleAdvice({ request }: { readonly request: AclExplainQuery }): JSX.Element | null {
  const words = useText(text);
  const { live, access } = useUi();
  const [found, setFound] = useState<AclExplanation>();
  useEffect(() => {
    // Consul agents lack this endpoint, so errors are ignored.
    explainAcl(live.agent, request).then(setFound, () => undefined);
  }, [JSON.stringify(request)]);

  const verdict = found?.Rights.find(({ MissingRules }) => MissingRules !== "");
  if (found === undefined || verdict === undefined) return null;

  const isAnonymous = access.token.value === "";
  const requested = verdict.Name === "" ? verdict.Right : `${verdict.Right} ${JSON.stringify(verdict.Name)}`;
  return (
    <div class="missing-rule">
      {verdict.InTheWay.map(({ Rule, PolicyName }) => (
        <p key={Rule}>{words.deniedBy(Rule, PolicyName)}</p>
      ))}
      <p>{isAnonymous ? words.anonymous : verdict.BeyondNamespace ? words.beyondNamespace : words.rule}</p>
      <CommandLine command={verdict.MissingRules} />
      <CopyButton
        value={
          isAnonymous
            ? words.requestToken(requested, verdict.MissingRules)
            : words.request(found.AccessorID, requested, verdict.MissingRules)
        }
        label={words.copyRequest}
      />
    </div>
  );
}

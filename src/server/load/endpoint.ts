/** `Operator.Load`. Each server checks the token and redacts its own report. */
import { visibleLoad } from "../../acl/load/visible-load.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { findToken } from "../../state/acl/tables.ts";
import { operatorLoad } from "../../wire/load/methods.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import type { CallOneServer } from "../quorum/survey.ts";
import { gatherLoad } from "./gather.ts";
import { labelOfToken } from "../../state/acl/author.ts";
import { probing } from "../../acl/authorizer.ts";
import { cutText } from "../../lib/text/characters.ts";

const descriptionLengthMax = 256;

export function loadEndpoint(call: CallOneServer): AnyEndpoint {
  return endpoint({
    method: operatorLoad,
    handle: async ({ access, clock, pool, settings }, request, { authorizer, scope }) => {
      const describe = (accessor: string): string => {
        const token = accessor === "" ? undefined : findToken(scope, accessor);
        const reader = probing(authorizer);
        if (token === undefined || !reader.in(foldNamespace(token.Namespace)).may("acl:read")) return "";
        return cutText(token.Description || labelOfToken(token), descriptionLengthMax);
      };

      const by = request.By ?? [];
      const members = pool.members();
      const own = visibleLoad(clock.slicer.load, {
        table: "calls",
        by,
        access,
        authorizer,
        settings,
        members,
        describe,
      });

      if (request.IsRelayed) return { Reports: [own] };
      return gatherLoad({ clock, pool, call, datacenter: settings.datacenter }, request, own);
    },
  });
}

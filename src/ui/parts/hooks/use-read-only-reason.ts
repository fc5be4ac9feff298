/** Determines why KV writes are disabled, so that buttons can explain it up front. */
import type { Permission } from "../../../client/acl/acl.ts";
import { permissionsTo } from "../../data/sources/permissions.ts";
import { messages } from "../../text/language.ts";
import { useLive } from "./use-live.ts";
import { useText, useUi } from "../ui.ts";

const text = messages({
  en: {
    leaderless: "No cluster leader: writes are unavailable.",
    denied: (path: string) =>
      `This token lacks key:write on ${path === "" ? "the root folder" : `“${path}”`}.`,
  },
  zh: {
    leaderless: "集群没有 Leader，暂时无法写入。",
    denied: (path: string) => `此令牌缺少对${path === "" ? "根目录" : `“${path}”`}的 key:write 权限。`,
  },
});

type Access = "write" | "write-prefix";

/** Returns the reason why `path` cannot be written; `undefined` if there is no known one. */
export function useReadOnlyReason(path: string, access?: Access): string | undefined {
  return useReadOnlyReasons([path], access)[0];
}

/** As `useReadOnlyReason`, for several paths at once. */
export function useReadOnlyReasons(
  paths: readonly string[],
  access: Access = "write",
): readonly (string | undefined)[] {
  const words = useText(text);
  const { live, config } = useUi();
  // Skips the permission check if ACLs are disabled.
  const requested = (config.aclsEnabled ? paths : []).map((path): Permission => ({
    Resource: "key",
    Access: access,
    Segment: path,
  }));
  const rights = useLive(permissionsTo(requested)).value.value;
  const { isStale } = live.connection.value;
  return paths.map((path, at) =>
    isStale ? words.leaderless : rights?.[at] === false ? words.denied(path) : undefined,
  );
}

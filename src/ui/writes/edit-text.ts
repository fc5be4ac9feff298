import { messages } from "../text/language.ts";

export const text = messages({
  en: {
    save: "Save",
    create: "Create",
    saved: (name: string) => `Saved ${name}.`,
    created: (name: string) => `Created ${name}.`,
    theirs: "Someone else changed this while you were editing:",
    discardMine: "Discard mine",
    keepMine: "Keep mine",
    overlaps: "You both changed the same field. Keeping yours replaces all of their changes in it.",
    conflict: "Not saved: someone else changed this. Review their change first.",
    reviewTitle: "Apply these changes?",
    reviewAct: "Apply",
  },
  zh: {
    save: "保存",
    create: "创建",
    saved: (name: string) => `已保存 ${name}。`,
    created: (name: string) => `已创建 ${name}。`,
    theirs: "在您编辑期间，其他人做了以下修改：",
    discardMine: "放弃我的修改",
    keepMine: "保留我的修改",
    overlaps: "双方修改了同一字段。保留您的修改会替换对方在该字段中的全部修改。",
    conflict: "未保存：其他人已修改了此内容。请先查看对方的修改。",
    reviewTitle: "应用这些修改？",
    reviewAct: "应用",
  },
});

/** Makes `instanceof` hold across the copies of a class: in both packages, and by `import` or `require`. */
export function brand(type: { readonly prototype: object }, name: string): void {
  const key = Symbol.for(`proconsul.${name}`);
  Object.defineProperty(type.prototype, key, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A subclass inherits this method, and must not match every instance of its base.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && key in value;
    },
  });
}

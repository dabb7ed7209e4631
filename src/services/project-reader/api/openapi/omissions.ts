/** Collects the parts of a description that requests do not follow, for the report. */

const MAX_NAMED = 3;

export class Omissions {
  /** The operation that is being read, such as `POST /pets`. */
  operation = '';
  readonly #operations = new Map<string, Set<string>>();

  add(what: string): void {
    this.#operations.set(what, (this.#operations.get(what) ?? new Set<string>()).add(this.operation));
  }

  describe(): string[] {
    return [...this.#operations].map(([what, operations]) => {
      const more = operations.size > MAX_NAMED ? ` and ${operations.size - MAX_NAMED} more` : '';
      return `Not supported: ${what}, in ${[...operations].slice(0, MAX_NAMED).join(', ')}${more}. Edit \`operations\` if you need it.`;
    });
  }
}

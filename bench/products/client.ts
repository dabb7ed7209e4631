/** The HTTP client of the scripts of clicks. Each instance is one browser, with its own cookies. */

type Fields = Readonly<Record<string, string>>;

interface Click {
  /** Makes the request an operation with this name. Other requests only prepare data. */
  readonly name?: string | undefined;
  readonly form?: Fields;
  readonly json?: unknown;
  readonly text?: string;
}

/** The name of a click reaches the recording as a parameter of its `Accept` header, which servers ignore. */
export const CLICK_NAME = /;click=(\w+)/;

export class Client {
  readonly headers: Record<string, string> = {};
  readonly #cookies = new Map<string, string>();

  /** Returns the body of the response. Follows no redirect, and throws on an error status. */
  async send(method: string, path: string, { name, form, json, text: given }: Click = {}): Promise<string> {
    const headers = new Headers(this.headers);
    if (name !== undefined) headers.set('accept', `*/*, text/plain;click=${name}`);
    if (json !== undefined) headers.set('content-type', 'application/json');
    if (this.#cookies.size > 0) headers.set('cookie', [...this.#cookies.values()].join('; '));
    const body = form === undefined ? (given ?? JSON.stringify(json) ?? null) : new URLSearchParams(form);
    const response = await fetch(`${process.env.BASE_URL}${path}`, { method, headers, body, redirect: 'manual' });
    for (const line of response.headers.getSetCookie()) {
      const [cookie = ''] = line.split(';');
      this.#cookies.set(cookie.slice(0, cookie.indexOf('=')), cookie);
    }
    const text = await response.text();
    if (response.status >= 400) throw new Error(`${method} ${path} got status ${response.status}: ${text.slice(0, 500)}`);
    return text;
  }

  /** Loads a page, and returns the value of one of its form fields. */
  async readField(path: string, field: string): Promise<string> {
    return extract(await this.send('GET', path), new RegExp(`name="${field}"[^>]* value="([^"]*)"`));
  }
}

/** Returns the first group of the pattern. */
export function extract(text: string, pattern: RegExp): string {
  const value = pattern.exec(text)?.[1];
  if (value === undefined) throw new Error(`${pattern} is not in the response: ${text.slice(0, 500)}`);
  return value;
}

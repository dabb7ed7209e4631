/** The HTTP client of the operations. */
const method = (name) => (url, body, headers) =>
  fetch(url, { method: name, headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) });

export const get = (url, headers) => fetch(url, { headers });
export const post = method('POST');
export const put = method('PUT');
export const patch = method('PATCH');
export const remove = method('DELETE');

export const idempotencyKey = (id) => ({ 'idempotency-key': `request-${id}` });

/** The body of a successful answer. Throws for any other. */
export async function json(request) {
  const response = await request;
  if (!response.ok) throw new Error(`HTTP ${response.status}: ${await response.text()}`);
  return response.json();
}

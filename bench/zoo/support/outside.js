/** Calls a third-party API, and returns its JSON answer. */
export async function call(method, url, body, idempotencyKey) {
  const headers = { 'content-type': 'application/json', ...(idempotencyKey && { 'idempotency-key': idempotencyKey }) };
  const response = await fetch(url, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(5000) });
  const answer = await response.json();
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  return answer;
}
